import type { CompactReader } from '../compact/compact-reader.ts'
import { blockersOfRequest } from '../master/blockers.ts'
import { fewLocks, LockWalk } from '../master/lock-walk.ts'
import type { MasterTable } from '../master/master-table.ts'
import type { Reserved } from '../master/reserved.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { internalSession } from '../model/lock-id.ts'
import { hasInName, nameOf, type ResourceKey } from '../model/resource-key.ts'
import type { QueryFilter } from '../protocol/query-messages.ts'
import { abridge, isSample } from './abridge.ts'

/** What `engine/reserved-locks.ts` tells of reservations. */
export interface ListedReservations {
  isListedHere(reserved: Reserved): boolean
  lacksPlaceholder(reserved: Reserved): boolean
  unplaced(key?: ResourceKey): Iterable<MasterCopy | undefined>
  unplacedBelow(key: ResourceKey): Iterable<MasterCopy | undefined>
  isUnplaced(copy: MasterCopy): boolean
}

/** Iterates over all locks that this node masters, in full or in compact form. */
export class MasteredLocks {
  /** The table that has the details of a lock. */
  readonly masters: MasterTable
  readonly reserved: ListedReservations
  readonly #compact: CompactReader

  constructor(masters: MasterTable, compact: CompactReader, reserved: ListedReservations) {
    this.reserved = reserved
    this.masters = masters
    this.#compact = compact
  }

  /** The lock as it is now. `undefined` when the lock has gone since it was found. */
  findAgain(copy: MasterCopy): MasterCopy | undefined {
    if (isSample(copy)) return copy
    const { placed, resource } = copy
    const isThere =
      placed && (this.masters.trees.isCurrent(resource) || this.reserved.isUnplaced(copy))
    return isThere ? copy : this.#compact.findAgain(copy)
  }

  /**
   * Finds locks, tolerating concurrent changes: one that exists throughout is yielded exactly once. Yields
   * `undefined` for a step without a result. Omits adopted orphans.
   */
  *find(filter: QueryFilter, walk: LockWalk): Generator<MasterCopy | undefined, void> {
    for (const copy of this.findWithUnlisted(filter, walk)) {
      yield copy !== undefined && this.isListed(copy) ? copy : undefined
    }
  }

  /** False for an orphan that was adopted, because its adopter is listed. */
  isListed(copy: MasterCopy): boolean {
    return !this.masters.adoptions.isAdopted(copy)
  }

  *findWithUnlisted(
    filter: QueryFilter,
    walk: LockWalk = new LockWalk(),
  ): Generator<MasterCopy | undefined, void> {
    const { key, below, inTheWayOf } = filter
    if (key === undefined) {
      const isSelective = filter.contended === true || filter.search !== undefined
      yield* isSelective ? this.#findChosen(filter, walk) : this.#findAll(filter, walk)
      if (filter.contended !== true) yield* this.reserved.unplaced()
    } else if (inTheWayOf !== undefined) yield* this.#blockersAt(key, inTheWayOf)
    else {
      const resource = this.masters.trees.get(key)
      if (resource !== undefined) yield* this.#copiesOn(resource, filter, walk)
      yield this.#compact.copyAt(key)
      yield* this.reserved.unplaced(key)
      if (below === true) yield* this.#copiesBelow(key, filter, walk)
    }
  }

  *#blockersAt(
    key: ResourceKey,
    request: NonNullable<QueryFilter['inTheWayOf']>,
  ): Generator<MasterCopy | undefined, void> {
    const resource = this.masters.trees.get(key) ?? this.#compact.copyAt(key)?.resource
    if (resource !== undefined) yield* blockersOfRequest(resource, request)
    for (const copy of this.reserved.unplaced(key))
      if (copy !== undefined) yield* blockersOfRequest(copy.resource, request)
  }

  *#findAll(filter: QueryFilter, walk: LockWalk): Generator<MasterCopy | undefined, void> {
    // An expanded compact lock gets a new copy. So leave out copies that are newer than this search.
    const newest = this.masters.trees.newestSerial
    const compactCopies = this.#compact.findMasterCopies(filter)
    for (const resource of this.masters.trees.resources) {
      yield undefined
      for (const copy of this.#copiesOn(resource, filter, walk))
        yield copy !== undefined && copy.serial <= newest ? copy : undefined
    }
    yield* this.#compact.find(filter, newest)
    yield* compactCopies
  }

  /** All locks of the resources on which a call waits. No call waits for a compact lock. */
  *findContended(): Generator<MasterCopy | undefined, void> {
    for (const resource of this.masters.trees.resources) {
      if (resource.waiting.size + resource.converting.size === 0) yield undefined
      else yield* resource.copies()
    }
  }

  /**
   * Reads compact locks first, because one may be expanded meanwhile. Does not snapshot them, so an abandoned
   * scan costs little.
   */
  *#findChosen(filter: QueryFilter, walk: LockWalk): Generator<MasterCopy | undefined, void> {
    const seen = new Set<string>()
    for (const copy of filter.contended === true ? [] : this.#compact.search(filter.search ?? '')) {
      if (copy !== undefined) seen.add(idOf(copy))
      yield copy
    }
    for (const resource of this.masters.trees.resources) {
      yield undefined
      if (!isChosen(resource, filter)) continue
      for (const copy of this.#copiesOn(resource, filter, walk))
        yield copy && seen.size > 0 && seen.has(idOf(copy)) && !isSample(copy) ? undefined : copy
    }
  }

  *#copiesBelow(
    key: ResourceKey,
    filter: QueryFilter,
    walk: LockWalk,
  ): Generator<MasterCopy | undefined, void> {
    for (const resource of [...(this.masters.trees.treeOf(key)?.resources ?? [])]) {
      yield undefined
      // The key of a resource begins with the keys of all above it.
      if (resource.key !== key && resource.key.startsWith(key))
        yield* this.#copiesOn(resource, filter, walk)
    }
    yield* this.reserved.unplacedBelow(key)
  }

  #copiesOn(
    resource: Resource,
    filter: QueryFilter,
    walk: LockWalk,
  ): Iterable<MasterCopy | undefined> {
    const { first = Number.POSITIVE_INFINITY } = filter
    const copies = walk.over(resource, this.masters.trees.newestSerial)
    if (resource.size <= Math.max(first, fewLocks)) return copies
    return abridge(resource, this.#onlyAskedFor(copies, filter), { first, walk })
  }

  *#onlyAskedFor(
    copies: Iterable<MasterCopy | undefined>,
    filter: QueryFilter,
  ): Iterable<MasterCopy | undefined> {
    for (const copy of copies)
      yield copy?.placed && isAskedFor(copy, filter) && this.isListed(copy) ? copy : undefined
  }
}

/** True when the lock matches `holder`, `session` and `lock`. */
export function isAskedFor(copy: MasterCopy, { holder, session, lock }: QueryFilter): boolean {
  if (copy.session === internalSession) return false
  if (holder !== undefined && copy.holder !== holder) return false
  if (session !== undefined && copy.session !== session) return false
  return lock === undefined || copy.sessionLock === lock
}

/** True when the resource matches `contended` and `search`. */
export function isChosen(resource: Resource, { contended, search }: QueryFilter): boolean {
  if (contended === true && resource.waiting.size + resource.converting.size === 0) return false
  return search === undefined || hasInName(nameOf(resource.key), search)
}

function idOf({ holder, session, sessionLock }: MasterCopy): string {
  return `${holder}/${session}#${sessionLock}`
}
