/**
 * A *backing* is the reservations of one persistent lock: one, or two during a conversion. It has no effect
 * while the lock is on its resource, held or as an orphan. When the lock is gone without an unlock, as after
 * the death of its node, a placeholder takes its place.
 *
 * In a large backlog, a name that nobody uses has no placeholder and no master until its next request, as with tickets.
 *
 * Invariant: before each decision to grant, each backing that is not ending has its lock or one placeholder.
 */
import { type ResourceKey, rootOf } from '../model/resource-key.ts'
import type { EngineView } from '../model/view.ts'
import { lockName, type ReservedClaim, textOfRange } from '../protocol/reserved-claim.ts'
import type { Backing, Reserved } from './reserved.ts'
import type { MasterCopy, Resource } from './resource.ts'
import type { Routes } from './routes.ts'
import { isOrphan, isPlaceholder, isRetained } from './survival.ts'
import { Tally } from './tally.ts'

/**
 * Divides the backings of a resource at its master, so that a grant pass visits only those that may need a change.
 * A backing is *settled* while its lock is on the resource, and it has no placeholder.
 */
export class Settlement {
  readonly resource: Resource
  readonly unsettled: Set<Backing>
  readonly settled: Map<MasterCopy, readonly Backing[]> = new Map()

  constructor(resource: Resource, backings: Iterable<Backing>) {
    this.resource = resource
    this.unsettled = new Set(backings)
    resource.settlement = this
  }

  settle(backing: Backing, lock: MasterCopy): void {
    this.unsettled.delete(backing)
    this.settled.set(lock, [...(this.settled.get(lock) ?? []), backing])
  }

  /** Call this when the lock leaves its queue, and before one of its backings gets another lock. */
  unsettle(lock: MasterCopy): void {
    for (const backing of this.settled.get(lock) ?? []) this.unsettled.add(backing)
    this.settled.delete(lock)
  }
}

/** The backings of a resource that is in use, or has several. */
interface Group {
  readonly all: Set<Backing>
  settlement: Settlement | undefined
}

export class Backings {
  readonly byName: Map<string, Backing> = new Map()
  /** Every member has all backings, so most need no group. */
  readonly #byKey = new Map<ResourceKey, Backing | Group>()
  /** How many resources with backings there are below each root. */
  readonly #below = new Tally<ResourceKey>()
  readonly #routes: Routes<MasterCopy>

  constructor(routes: Routes<MasterCopy>) {
    this.#routes = routes
  }

  get keys(): Iterable<ResourceKey> {
    return this.#byKey.keys()
  }

  has(key: ResourceKey): boolean {
    return this.#byKey.size > 0 && this.#byKey.has(key)
  }

  hasBelow(root: ResourceKey): boolean {
    return this.#byKey.size > 0 && this.#below.get(root) > 0
  }

  reservationsOn(key: ResourceKey): readonly Reserved[] {
    const found = this.#byKey.get(key)
    if (found === undefined || !('all' in found)) return found?.reservations ?? []
    const all: Reserved[] = []
    for (const { reservations } of found.all) all.push(...reservations)
    return all
  }

  #groupOf(key: ResourceKey): Group | undefined {
    const found = this.#byKey.get(key)
    if (found === undefined || 'all' in found) return found
    const group = { all: new Set([found]), settlement: undefined }
    this.#byKey.set(key, group)
    return group
  }

  /** Call this when the resource has lost all its copies, so that its backings do not keep it in memory. */
  leave(resource: Resource): void {
    const group = resource.settlement && this.#groupOf(resource.key)
    if (group?.settlement?.resource !== resource) return
    group.settlement = resource.settlement = undefined
    for (const backing of group.all) {
      backing.lock = undefined
      for (const one of backing.reservations) one.copy = one.redeemer = undefined
      if (group.all.size === 1) this.#byKey.set(resource.key, backing)
    }
  }

  /** `undefined` for a resource without backings. On a resource that was made anew, none is settled. */
  on(resource: Resource): Settlement | undefined {
    const group = this.#byKey.size === 0 ? undefined : this.#groupOf(resource.key)
    if (group !== undefined && group.settlement?.resource !== resource)
      group.settlement = new Settlement(resource, group.all)
    return group?.settlement
  }

  add(name: string, reserved: Reserved, view: EngineView): Backing {
    const { key } = reserved
    const backing = this.byName.get(name) ?? {
      name,
      reservations: [],
      lock: undefined,
      replacement: undefined,
    }
    backing.reservations = backing.reservations.concat(reserved)
    this.byName.set(name, backing)
    const group = this.#groupOf(key)
    if (group === undefined) {
      this.#byKey.set(key, backing)
      if (key !== rootOf(key)) this.#below.add(rootOf(key))
    } else if (group.settlement !== undefined && !group.all.has(backing)) {
      const { resource } = group.settlement
      backing.lock ??= this.#routedOn(resource, name) ?? findRecent(resource, reserved.claim, view)
      group.settlement.unsettled.add(backing)
    }
    group?.all.add(backing)
    return backing
  }

  remove(backing: Backing, reserved: Reserved): void {
    const { key } = reserved
    backing.reservations = backing.reservations.filter((one) => one !== reserved)
    if (backing.reservations.length > 0) return
    this.byName.delete(backing.name)
    const group = this.#groupOf(key)
    if (backing.lock !== undefined) group?.settlement?.unsettle(backing.lock)
    group?.settlement?.unsettled.delete(backing)
    group?.all.delete(backing)
    if (group?.all.size !== 0) return
    this.#byKey.delete(key)
    if (key !== rootOf(key)) this.#below.remove(rootOf(key))
  }

  /**
   * Updates the `lock` of each unsettled backing. A copy may be new: after a takeover, or as an inherited orphan.
   * `isEnding` spares the search among all holders.
   */
  findLocks(
    settlement: Settlement,
    view: EngineView,
    isEnding: (backing: Backing) => boolean,
  ): void {
    const { resource, unsettled } = settlement
    let holders: Map<string, MasterCopy[]> | undefined
    const search = (backing: Backing): MasterCopy | undefined => {
      holders ??= holdersByKind(settlement, view)
      return [backing.name, ...backing.reservations.map((one) => kindOfClaim(one.claim))]
        .map((kind) => holders?.get(kind))
        .find((list) => list?.length)
        ?.pop()
    }
    for (const backing of unsettled) {
      if (isOn(resource, backing.lock)) continue
      backing.lock =
        this.#routedOn(resource, backing.name) ?? (isEnding(backing) ? undefined : search(backing))
    }
  }

  /** This also finds a request that its client has repeated, which must not wait for itself. */
  #routedOn(resource: Resource, name: string): MasterCopy | undefined {
    const [id = '', number] = name.split('#')
    const routed = this.#routes.find({ id, number: Number.POSITIVE_INFINITY }, Number(number))
    return isOn(resource, routed) ? routed : undefined
  }
}

function isOn(resource: Resource, copy: MasterCopy | undefined): boolean {
  return copy?.resource === resource && copy.placed
}

/** The lock of a new backing has just been granted, so it is near the tail of its queue. */
function findRecent(
  { granted, parts }: Resource,
  { backs, range }: ReservedClaim,
  view: EngineView,
): MasterCopy | undefined {
  let copy: MasterCopy | undefined = (range === undefined ? granted : parts).last
  const number = Number(backs?.split('#')[1])
  while (copy && (copy.sessionLock !== number || kindOf(copy, view) !== backs)) copy = copy.before
  return copy
}

/** Leaves out the orphans that have a backing. */
function holdersByKind(
  { resource, settled, unsettled }: Settlement,
  view: EngineView,
): Map<string, MasterCopy[]> {
  const found = new Set([...settled.keys(), ...[...unsettled].map(({ lock }) => lock)])
  return Map.groupBy(
    [...resource.wholeHolders(), ...resource.parts].filter(
      (copy) => !isPlaceholder(copy) && (!found.has(copy) || !isOrphan(copy)),
    ),
    (copy) => kindOf(copy, view),
  )
}

/** An orphan loses its name when it moves. But orphans with the same claim are interchangeable. */
function kindOf(copy: MasterCopy, view: EngineView): string {
  const { granted: mode = 'NL', range, owner, holder, session, sessionLock } = copy
  if (isOrphan(copy)) return kindOfClaim({ mode, range: textOfRange(range), owner })
  // Another process may have the id of a retained lock's node by now.
  return isRetained(copy) ? '' : lockName(view, { holder, session, route: undefined }, sessionLock)
}

function kindOfClaim({
  mode,
  range,
  owner,
}: {
  readonly [Field in 'mode' | 'range' | 'owner']?: ReservedClaim[Field] | undefined
}): string {
  return JSON.stringify([mode, range, owner])
}
