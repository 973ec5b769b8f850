/**
 * The lone locks whose sessions have moved away from their master. Each *master's half* stands for a resource
 * with one copy, and unfolds into exactly that. `holder-halves.ts` has the other side.
 *
 * Invariant L4: a half ends when its copy would: at its unlock, at the sweep of its route, or when a view
 * without its holder is active. Freed earlier, it could be granted while its client is still reclaiming it.
 */
import type { NodeId } from '@holdfast/primitives'
import type { MasterCopy } from '../master/resource.ts'
import type { KnownRoute } from '../master/routes.ts'
import { has } from '../model/flags.ts'
import { type LoneLock, loneWith, mark } from '../model/lone-lock.ts'
import type { LoneTable } from './lone-table.ts'

export interface MasterHalf extends LoneLock {
  /** The holder's number of the lock. */
  readonly number: number
  readonly group: HalfGroup
}

/** The halves of one route. They share their fate, so that no step has to visit them all at once. */
export interface HalfGroup {
  readonly holder: NodeId
  readonly session: number
  readonly route: KnownRoute<MasterCopy>
  readonly halves: Set<MasterHalf>
  /** `stranded`: the holder is lost. `freed`: the locks are gone, and only wait for their turn. */
  state: 'held' | 'stranded' | 'freed'
}

export function isMasterHalf(lone: LoneLock): lone is MasterHalf {
  return has(lone.terms, mark.masterHalf)
}

export class MasterHalves {
  readonly groups: Map<KnownRoute<MasterCopy>, HalfGroup> = new Map()
  size = 0
  readonly #names: LoneTable
  readonly #self: () => NodeId
  /** By holder and number, for the messages of other members. */
  readonly #byHolder = new Map<NodeId, Map<number, MasterHalf>>()

  constructor(names: LoneTable, self: () => NodeId) {
    this.#names = names
    this.#self = self
  }

  get(holder: NodeId, number: number): MasterHalf | undefined {
    return this.#byHolder.get(holder)?.get(number)
  }

  /** Gives this route a lock that no session of this node has. */
  bind(lone: LoneLock, to: Pick<HalfGroup, 'holder' | 'session' | 'route'>, number: number): void {
    if (isMasterHalf(lone)) this.remove(lone)
    const { holder, session, route } = to
    const group: HalfGroup = this.groups.get(route) ?? { ...to, halves: new Set(), state: 'held' }
    const { name, common, lock, counter, since } = lone
    const terms = lone.terms | mark.masterHalf
    const half = { name, common, session, lock, terms, counter, since, number, group }
    this.groups.set(route, group)
    group.halves.add(half)
    this.size += 1
    this.#names.replace(half)
    if (holder === this.#self()) return
    this.#byHolder.set(holder, (this.#byHolder.get(holder) ?? new Map()).set(number, half))
  }

  /** Replaces the half by an ordinary lone lock. The caller gives that to a session, or frees it. */
  unbind(half: MasterHalf): LoneLock {
    const lone = loneWith(half, half.terms & ~mark.masterHalf)
    this.remove(half)
    this.#names.replace(lone)
    return lone
  }

  remove(half: MasterHalf): void {
    const { holder, route, halves } = half.group
    halves.delete(half)
    this.size -= 1
    if (halves.size === 0) this.groups.delete(route)
    if (this.get(holder, half.number) === half) this.#byHolder.get(holder)?.delete(half.number)
  }

  /** Another process may get the id of a lost node. */
  strand(lost: ReadonlySet<NodeId>): void {
    for (const holder of lost) this.#byHolder.delete(holder)
    for (const group of this.groups.values())
      if (group.state === 'held' && lost.has(group.holder)) group.state = 'stranded'
  }
}
