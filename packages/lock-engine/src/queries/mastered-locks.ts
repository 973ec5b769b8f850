import type { LoneReader } from '../lone/lone-reader.ts'
import { blockersOfRequest } from '../master/blockers.ts'
import type { MasterTable } from '../master/master-table.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { hasInName, nameOf, type ResourceKey } from '../model/resource-key.ts'
import type { QueryFilter } from '../protocol/query-messages.ts'

/** Iterates over all locks that this node masters, in full or in compact (lone) form. */
export class MasteredLocks {
  /** The table that has the details of a lock. */
  readonly masters: MasterTable
  readonly #lone: LoneReader

  constructor(masters: MasterTable, lone: LoneReader) {
    this.masters = masters
    this.#lone = lone
  }

  /** The lock as it is now. `undefined` when the lock has gone since it was found. */
  findAgain(copy: MasterCopy): MasterCopy | undefined {
    const { placed, resource } = copy
    return placed && this.masters.trees.isCurrent(resource) ? copy : this.#lone.findAgain(copy)
  }

  /**
   * Finds locks, tolerating concurrent changes: one that exists throughout is yielded exactly once. Yields
   * `undefined` for a step without a result. Omits adopted orphans.
   */
  *find(filter: QueryFilter): Generator<MasterCopy | undefined, void> {
    for (const copy of this.findWithUnlisted(filter)) {
      yield copy !== undefined && this.isListed(copy) ? copy : undefined
    }
  }

  /** False for an orphan that was adopted, because its adopter is listed. */
  isListed(copy: MasterCopy): boolean {
    return !this.masters.adoptions.isAdopted(copy)
  }

  *findWithUnlisted(filter: QueryFilter): Generator<MasterCopy | undefined, void> {
    const { key, below, inTheWayOf } = filter
    const { trees } = this.masters
    if (key !== undefined && inTheWayOf !== undefined) {
      const resource = trees.get(key) ?? this.#lone.copyAt(key)?.resource
      if (resource !== undefined) yield* blockersOfRequest(resource, inTheWayOf)
      return
    }
    if (key !== undefined) {
      yield* [...(trees.get(key)?.copies() ?? [])]
      yield this.#lone.copyAt(key)
      if (below === true) yield* this.#copiesBelow(key)
      return
    }
    const isSelective = filter.contended === true || filter.search !== undefined
    yield* isSelective ? this.#findChosen(filter) : this.#findAll(filter)
  }

  *#findAll(filter: QueryFilter): Generator<MasterCopy | undefined, void> {
    const { holder } = filter
    // An unfolded lone lock gets a new copy. So leave out copies that are newer than this search.
    const newest = this.masters.trees.newestSerial
    const halves = this.#lone.findHalves(filter)
    const copies = holder === undefined ? this.#copies() : this.masters.copiesHeldBy(holder)
    for (const copy of copies) yield copy !== undefined && copy.serial <= newest ? copy : undefined
    yield* this.#lone.find(filter, newest)
    yield* halves
  }

  /** All locks of the resources on which a call waits. No call waits for a lone lock. */
  *findContended(): Generator<MasterCopy | undefined, void> {
    for (const resource of this.masters.trees.resources) {
      if (resource.waiting.size + resource.converting.size === 0) yield undefined
      else yield* resource.copies()
    }
  }

  /**
   * Reads lone locks first, because one may be unfolded meanwhile. Does not snapshot them, so an abandoned
   * scan costs little.
   */
  *#findChosen(filter: QueryFilter): Generator<MasterCopy | undefined, void> {
    const seen = new Set<string>()
    for (const copy of filter.contended === true ? [] : this.#lone.search(filter.search ?? '')) {
      if (copy !== undefined) seen.add(idOf(copy))
      yield copy
    }
    for (const resource of this.masters.trees.resources) {
      yield undefined
      if (!isChosen(resource, filter)) continue
      for (const copy of [...resource.copies()]) yield seen.has(idOf(copy)) ? undefined : copy
    }
  }

  *#copiesBelow(key: ResourceKey): Generator<MasterCopy | undefined, void> {
    for (const resource of [...(this.masters.trees.treeOf(key)?.resources ?? [])]) {
      yield undefined
      // The key of a resource begins with the keys of all above it.
      if (resource.key !== key && resource.key.startsWith(key)) yield* [...resource.copies()]
    }
  }

  *#copies(): Generator<MasterCopy | undefined, void> {
    for (const resource of this.masters.trees.resources) {
      yield undefined
      yield* [...resource.copies()]
    }
  }
}

/** True when the resource matches `contended` and `search`. */
export function isChosen(resource: Resource, { contended, search }: QueryFilter): boolean {
  if (contended === true && resource.waiting.size + resource.converting.size === 0) return false
  return search === undefined || hasInName(nameOf(resource.key), search)
}

function idOf({ holder, session, sessionLock }: MasterCopy): string {
  return `${holder}/${session}#${sessionLock}`
}
