/** Disaster recovery after the permanent loss of quorum, like etcd's `--force-new-cluster`. */
import type { Millis, NodeName } from '@holdfast/primitives'
import { type DurableRecord, loadRecord } from '../model/durable-record.ts'
import { ORDERED_PROMISE_MAX } from '../model/timing.ts'
import type { View } from '../model/view.ts'
import { longestLeaseMs, worstRho } from '../rules/agreed-timing.ts'
import { successorOf } from './substitutes.ts'

/** Options for re-bootstrapping a cluster: the record of a stopped node, and the new identity. */
export interface FoundAnewOptions {
  /** The record of a stopped node, as its disk returns it. */
  readonly record: unknown
  /** The identity of the new cluster: 1 to 64 characters, different from that of every other cluster. */
  readonly clusterId: string
  /** The wall clock, in the unit of the membership option `founded`. */
  readonly founded: number
  /**
   * The longest lease duration that the old cluster may have adopted after the last view on this disk, in ms.
   * The new cluster waits that long before it grants. Default 10,000, the most that an admin command can set.
   */
  readonly promiseMsMax?: Millis
}

/** The result of a re-bootstrap: the record to write, and the old view for the operator to review. */
export interface FoundedAnew {
  readonly kind: 'ok'
  readonly record: DurableRecord
  /** The newest view of the old cluster on this disk. */
  readonly before: View
}

/**
 * Re-bootstraps a cluster from one surviving node's record, after a majority of the disks is lost. The new
 * record makes that node the only voter of a new cluster, which replaces the old one.
 *
 * Only an operator can know that the other disks are permanently lost. If their nodes are merely partitioned,
 * the result is split brain: two clusters grant locks. When the partition heals, those nodes join the new
 * cluster. Never throws.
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
  const promiseMs = Math.max(promiseMsMax, longestLeaseMs(view))
  const former = { epoch: view.epoch, promiseMs, rho: worstRho(view) }
  const next = { ...successorOf(view, { clusterId, founded, voters: [voter] }), former }
  return { kind: 'ok', record: { ...rest, view: next }, before: view }
}

function namesIn(record: unknown): { readonly cluster: string; readonly node: NodeName } {
  const { cluster, node } = (record ?? {}) as Partial<DurableRecord>
  return { cluster: String(cluster), node: String(node) }
}
