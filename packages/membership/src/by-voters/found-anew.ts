import type { Millis, NodeName } from '@holdfast/primitives'
import { type DurableRecord, loadRecord } from '../model/durable-record.ts'
import { ORDERED_PROMISE_MAX } from '../model/timing.ts'
import type { View } from '../model/view.ts'
import { longestPromiseMs, worstRho } from '../rules/agreed-timing.ts'
import { successorOf } from './substitutes.ts'

/** The stopped node that founds the cluster anew, and the new identity. */
export interface FoundAnewOptions {
  /** The record of a stopped node, as its disk returns it. */
  readonly record: unknown
  /** The identity of the new cluster: 1 to 64 characters, different from that of every other cluster. */
  readonly clusterId: string
  /** The time of day, in the unit of `founded` of the membership options. */
  readonly founded: number
  /**
   * The longest promise that the old cluster may have agreed on after the last view on this disk, ms. The new cluster
   * waits that long before it grants. Default 10,000, the most that an order can set.
   */
  readonly promiseMsMax?: Millis
}

/** The facts for the operator's decision, and the record that carries it out. */
export interface FoundedAnew {
  readonly kind: 'ok'
  readonly record: DurableRecord
  /** The newest view of the old cluster on this disk. */
  readonly before: View
}

/**
 * Founds a cluster anew from the record of one surviving node, after the loss of a majority of the disks.
 * The new record makes that node the only voter of a new cluster, which replaces the old one.
 *
 * Only an operator can know that the other disks are lost for good. If their nodes are alive but cannot
 * reach this one, two clusters grant locks. When they reach this one again, they join the new cluster.
 * Never throws.
 */
export function foundAnew(
  options: FoundAnewOptions,
): FoundedAnew | { readonly kind: 'refused'; readonly reason: string } {
  const { cluster, node } = namesIn(options.record)
  const loaded = loadRecord(options.record, cluster, node)
  if (loaded.kind === 'refused') return loaded
  if (loaded.kind === 'none' || loaded.record.view === undefined) {
    return { kind: 'refused', reason: 'this node was never a member of a cluster' }
  }
  const { accepted: _, view, ...rest } = loaded.record
  const own = [...view.members, ...view.voters].find((peer) => peer.node === node)
  const voter = { node, storageId: rest.storageId, votes: 1, address: own?.address ?? '' }
  const { clusterId, founded, promiseMsMax = ORDERED_PROMISE_MAX } = options
  const promiseMs = Math.max(promiseMsMax, longestPromiseMs(view))
  const former = { epoch: view.epoch, promiseMs, rho: worstRho(view) }
  const next = { ...successorOf(view, { clusterId, founded, voters: [voter] }), former }
  return { kind: 'ok', record: { ...rest, view: next }, before: view }
}

function namesIn(record: unknown): { readonly cluster: string; readonly node: NodeName } {
  const { cluster, node } = (record ?? {}) as Partial<DurableRecord>
  return { cluster: String(cluster), node: String(node) }
}
