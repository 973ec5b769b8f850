/**
 * The compact locks whose sessions are not at their master. Each *master's half* stands for a resource
 * with one copy, and expands into exactly that. `holder-halves.ts` has the other side.
 *
 * Invariant L4: a half ends when its copy would: at its unlock, at the sweep of its route, or when a view
 * without its holder is active. Freed earlier, it could be granted while its client is still reclaiming it.
 */
import type { NodeId } from '@holdfast/primitives'
import { ShardedMap } from '@holdfast/primitives/internal'
import type { MasterCopy } from '../master/resource.ts'
import type { KnownRoute } from '../master/routes.ts'
import { type CompactLock, compactWith, mark, type NumberedLock } from '../model/compact-lock.ts'
import { has } from '../model/flags.ts'
import type { Route } from '../model/route.ts'
import type { Job } from '../services/long-work.ts'
import type { CompactTable } from './compact-table.ts'

export interface MasterHalf extends NumberedLock {
  readonly group: HalfGroup
}

export interface HalfOwner {
  /** Identifies the group: the route as this master knows it, or a text where it knows none. */
  readonly key: KnownRoute<MasterCopy> | string
  readonly holder: NodeId
  readonly session: number
  readonly route: Route | undefined
  /**
   * - `unreported`: only the old master has named the locks. They count for nothing yet (L8).
   * - `stranded`: the holder is lost.
   * - `freed`: the locks are gone, and only wait for their turn.
   */
  state?: 'unreported' | 'held' | 'stranded' | 'freed'
}

/** The halves of one route. They share their fate, so that no step has to visit them all at once. */
export interface HalfGroup extends Required<HalfOwner> {
  /** By number. */
  readonly halves: ShardedMap<number, MasterHalf>
}

export function isMasterHalf(compact: CompactLock): compact is MasterHalf {
  return has(compact.terms, mark.masterHalf)
}

export function isUnreported(compact: CompactLock): boolean {
  return isMasterHalf(compact) && compact.group.state === 'unreported'
}

export class MasterHalves {
  readonly groups: Map<HalfOwner['key'], HalfGroup> = new Map()
  size = 0
  readonly #names: CompactTable
  readonly #self: () => NodeId
  /** By holder and number, for the messages of other members. */
  readonly #byHolder = new Map<NodeId, ShardedMap<number, MasterHalf>>()

  constructor(names: CompactTable, self: () => NodeId) {
    this.#names = names
    this.#self = self
  }

  get(holder: NodeId, number: number): MasterHalf | undefined {
    return this.#byHolder.get(holder)?.get(number)
  }

  /** Gives this route a lock that no session of this node has. */
  bind(compact: CompactLock, to: HalfOwner, number: number): void {
    if (isMasterHalf(compact)) this.remove(compact)
    const { key, holder, session } = to
    const group: HalfGroup = this.groups.get(key) ?? {
      state: 'held',
      ...to,
      halves: new ShardedMap(),
    }
    const { name, common, lock, counter, since } = compact
    const terms = compact.terms | mark.masterHalf
    const half = { name, common, session, lock, terms, counter, since, number, group }
    this.groups.set(key, group)
    group.halves.set(number, half)
    this.size += 1
    this.#names.put(half)
    if (holder === this.#self() || group.state === 'unreported') return
    if (!this.#byHolder.has(holder)) this.#byHolder.set(holder, new ShardedMap())
    this.#byHolder.get(holder)?.set(number, half)
  }

  /** Replaces the half by a plain compact lock. The caller gives that to a session, or frees it. */
  unbind(half: MasterHalf): CompactLock {
    const compact = compactWith(half, half.terms & ~mark.masterHalf)
    this.remove(half)
    this.#names.put(compact)
    return compact
  }

  remove(half: MasterHalf): void {
    const { key, holder, halves } = half.group
    halves.delete(half.number)
    this.size -= 1
    if (halves.size === 0) this.groups.delete(key)
    if (this.get(holder, half.number) === half) this.#byHolder.get(holder)?.delete(half.number)
  }

  /** Another process may get the id of a lost node. */
  *strand(lost: ReadonlySet<NodeId>): Job {
    for (const holder of lost) this.#byHolder.delete(holder)
    for (const group of this.groups.values()) {
      if (group.state === 'held' && lost.has(group.holder)) group.state = 'stranded'
      yield
    }
  }
}
