/**
 * A *backing* is the reservations of one persistent lock: one, or two during a conversion. It has no effect
 * while the lock is on its resource, held or as an orphan. When the lock is gone without an unlock, as after
 * the death of its node, a placeholder takes its place.
 *
 * Invariant: before each decision to grant, each backing that is not ending has its lock or one placeholder.
 */
import type { ResourceKey } from '../model/resource-key.ts'
import type { EngineView } from '../model/view.ts'
import { lockName, type ReservedClaim, textOfRange } from '../protocol/reserved-claim.ts'
import type { MasterCopy, Resource } from './resource.ts'
import type { Routes } from './routes.ts'
import { isOrphan, isPlaceholder, isStranded } from './survival.ts'

/** A reservation, as the engine keeps it. */
export interface Reserved {
  readonly id: string
  readonly key: ResourceKey
  readonly text: string
  readonly claim: ReservedClaim
  /** The placeholder's lock number at this node. */
  readonly lock: number
  /** Stale once the tree has moved away. */
  copy?: MasterCopy | undefined
  redeemer?: MasterCopy
  backing?: Backing
}

export interface Backing {
  /** See `lockName`. */
  readonly name: string
  readonly reservations: Set<Reserved>
  /** The lock, or the one that has adopted it. */
  lock?: MasterCopy | undefined
}

export class Backings {
  readonly byName: Map<string, Backing> = new Map()
  readonly #byKey = new Map<ResourceKey, Set<Backing>>()
  readonly #routes: Routes<MasterCopy>

  constructor(routes: Routes<MasterCopy>) {
    this.#routes = routes
  }

  on({ key }: Resource): ReadonlySet<Backing> | undefined {
    return this.#byKey.size === 0 ? undefined : this.#byKey.get(key)
  }

  add(name: string, reserved: Reserved): Backing {
    const backing = this.byName.get(name) ?? { name, reservations: new Set() }
    backing.reservations.add(reserved)
    this.byName.set(name, backing)
    this.#byKey.set(reserved.key, (this.#byKey.get(reserved.key) ?? new Set()).add(backing))
    return backing
  }

  remove(backing: Backing, reserved: Reserved): void {
    backing.reservations.delete(reserved)
    if (backing.reservations.size > 0) return
    this.byName.delete(backing.name)
    this.#byKey.get(reserved.key)?.delete(backing)
    if (this.#byKey.get(reserved.key)?.size === 0) this.#byKey.delete(reserved.key)
  }

  /** Updates the `lock` of each backing. A copy may be new: after a takeover, or as an inherited orphan. */
  findLocks(resource: Resource, view: EngineView): void {
    const all = [...(this.on(resource) ?? [])]
    const missing = all.filter(({ lock }) => lock?.resource !== resource || !lock.placed)
    if (missing.length === 0) return
    const found = new Set(all.map(({ lock }) => lock))
    const holders = Map.groupBy(
      [...resource.wholeHolders(), ...resource.parts].filter(
        (copy) => !isPlaceholder(copy) && (!found.has(copy) || !isOrphan(copy)),
      ),
      (copy) => kindOf(copy, view),
    )
    for (const backing of missing) {
      const [id = '', number] = backing.name.split('#')
      // This also finds a request that its client has repeated, which must not wait for itself.
      const routed = this.#routes.find({ id, number: Number.POSITIVE_INFINITY }, Number(number))
      const kinds = [
        backing.name,
        ...[...backing.reservations].map((one) => kindOfClaim(one.claim)),
      ]
      backing.lock =
        routed?.resource === resource && routed.placed
          ? routed
          : kinds
              .map((kind) => holders.get(kind))
              .find((list) => list?.length)
              ?.pop()
    }
  }
}

/** An orphan loses its name when it moves. But orphans with the same claim are interchangeable. */
function kindOf(copy: MasterCopy, view: EngineView): string {
  const { granted: mode = 'NL', range, owner, holder, session, sessionLock } = copy
  if (isOrphan(copy)) return kindOfClaim({ mode, range: textOfRange(range), owner })
  // Another process may have the id of a stranded lock's node by now.
  return isStranded(copy) ? '' : lockName(view, { holder, session, route: undefined }, sessionLock)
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
