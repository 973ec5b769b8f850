/**
 * The compact locks whose sessions are not at their master. Each *compact master copy* stands for a
 * resource with one full copy, and expands into exactly that. `process-copies.ts` has the other side.
 *
 * Invariant L4: a compact copy ends when a full one would: at its unlock, at the sweep of its route, or when a
 * view without its holder is active. Freed earlier, it could be granted while its client is still reclaiming it.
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

export interface CompactMasterCopy extends NumberedLock {
  readonly group: CopyGroup
}

export interface CopyOwner {
  /** Identifies the group: the route as this master knows it, or a text where it knows none. */
  readonly key: KnownRoute<MasterCopy> | string
  readonly holder: NodeId
  readonly session: number
  readonly route: Route | undefined
  /**
   * - `unreported`: only the old master has named the locks. They count for nothing yet (L8).
   * - `retained`: the holder is lost.
   * - `freed`: the locks are gone, and only wait for their turn.
   */
  state?: 'unreported' | 'held' | 'retained' | 'freed'
}

/** The copies of one route. They share their fate, so that no step has to visit them all at once. */
export interface CopyGroup extends Required<CopyOwner> {
  /** By number. */
  readonly copies: ShardedMap<number, CompactMasterCopy>
}

export function isMasterCopy(compact: CompactLock): compact is CompactMasterCopy {
  return has(compact.terms, mark.masterCopy)
}

export function isUnreported(compact: CompactLock): boolean {
  return isMasterCopy(compact) && compact.group.state === 'unreported'
}

export class CompactMasterCopies {
  readonly groups: Map<CopyOwner['key'], CopyGroup> = new Map()
  size = 0
  readonly #names: CompactTable
  readonly #self: () => NodeId
  /** By holder and number, for the messages of other members. */
  readonly #byHolder = new Map<NodeId, ShardedMap<number, CompactMasterCopy>>()

  constructor(names: CompactTable, self: () => NodeId) {
    this.#names = names
    this.#self = self
  }

  get(holder: NodeId, number: number): CompactMasterCopy | undefined {
    return this.#byHolder.get(holder)?.get(number)
  }

  /** Gives this route a lock that no session of this node has. */
  bind(compact: CompactLock, to: CopyOwner, number: number): void {
    if (isMasterCopy(compact)) this.remove(compact)
    const { key, holder, session } = to
    const group: CopyGroup = this.groups.get(key) ?? {
      state: 'held',
      ...to,
      copies: new ShardedMap(),
    }
    const { name, common, lock, counter, since } = compact
    const terms = compact.terms | mark.masterCopy
    const copy = { name, common, session, lock, terms, counter, since, number, group }
    this.groups.set(key, group)
    group.copies.set(number, copy)
    this.size += 1
    this.#names.put(copy)
    if (holder === this.#self() || group.state === 'unreported') return
    if (!this.#byHolder.has(holder)) this.#byHolder.set(holder, new ShardedMap())
    this.#byHolder.get(holder)?.set(number, copy)
  }

  /** Replaces the copy by a compact lock without a group. The caller gives that to a session, or frees it. */
  unbind(copy: CompactMasterCopy): CompactLock {
    const compact = compactWith(copy, copy.terms & ~mark.masterCopy)
    this.remove(copy)
    this.#names.put(compact)
    return compact
  }

  remove(copy: CompactMasterCopy): void {
    const { key, holder, copies } = copy.group
    copies.delete(copy.number)
    this.size -= 1
    if (copies.size === 0) this.groups.delete(key)
    if (this.get(holder, copy.number) === copy) this.#byHolder.get(holder)?.delete(copy.number)
  }

  /** Another process may get the id of a lost node. */
  *retain(lost: ReadonlySet<NodeId>): Job {
    for (const holder of lost) this.#byHolder.delete(holder)
    for (const group of this.groups.values()) {
      if (group.state === 'held' && lost.has(group.holder)) group.state = 'retained'
      yield
    }
  }
}
