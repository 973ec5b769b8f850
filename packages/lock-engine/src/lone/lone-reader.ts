import { invariant } from '@holdfast/primitives/internal'
import type { HolderTable } from '../holder/holder-table.ts'
import type { MasterTable } from '../master/master-table.ts'
import { type MasterCopy, Tree } from '../master/resource.ts'
import { keyOfLone, type LoneLock } from '../model/lone-lock.ts'
import { hasInName, nameOf, type ResourceKey } from '../model/resource-key.ts'
import type { QueryFilter } from '../protocol/query-messages.ts'
import type { ClusterView, Services } from '../services/services.ts'
import { masterCopyOf } from './lone-copy.ts'
import type { LoneTable } from './lone-table.ts'

interface OtherTables {
  readonly holders: HolderTable
  readonly masters: MasterTable
}

/** A lone lock has no number between nodes. */
const NO_NUMBER = 0

/**
 * Reads uncontended locks in compact form (lone locks) for queries, reports and checks, without unfolding
 * them.
 */
export class LoneReader {
  readonly #engine: Services & ClusterView
  readonly #tables: OtherTables
  readonly #locks: LoneTable

  constructor(engine: Services & ClusterView, tables: OtherTables, locks: LoneTable) {
    this.#engine = engine
    this.#tables = tables
    this.#locks = locks
  }

  /** All names, with or without a lock. They may come and go meanwhile. */
  get names(): Iterable<LoneLock> {
    return this.#locks
  }

  locks(): readonly LoneLock[] {
    return [...this.#tables.holders.registry.sessions.values()].flatMap(({ lone }) => lone.each())
  }

  /**
   * Iterates over the lone locks of a node or session, tolerating concurrent changes. Yields `undefined` for
   * a step without a result. Includes locks unfolded since the scan began: their copies have a `serial` above
   * `newest`.
   */
  *find(
    { holder, session }: Pick<QueryFilter, 'holder' | 'session'>,
    newest: number,
  ): Generator<MasterCopy | undefined, void> {
    const { self } = this.#engine.view
    if (holder !== undefined && holder !== self) return
    const { sessions } = this.#tables.holders.registry
    const entries = session === undefined ? sessions.values() : [sessions.get(session)]
    for (const entry of entries) {
      // Lists the locks of one session at a time, because a list of all would take too long.
      const lone = entry?.lone.each() ?? []
      const full = [...(entry?.locks.values() ?? [])]
      for (const lock of lone) yield this.#copyOf(lock)
      for (const { number } of full) {
        const copy = this.#tables.masters.copies.get(self, number)
        yield copy !== undefined && copy.serial > newest ? copy : undefined
      }
    }
  }

  /**
   * Finds the lone locks whose full names contain these bytes. Yields `undefined` for a step without a
   * result.
   */
  *search(bytes: string): Generator<MasterCopy | undefined, void> {
    for (const lone of this.#locks) {
      const isSought = hasInName({ space: lone.common.space, name: lone.name }, bytes)
      const isFound = isSought && this.#tables.holders.lone.isHeld(lone)
      yield isFound ? copyOfLone(this.#engine, lone) : undefined
    }
  }

  /** The lock as its master would keep it. If the lock was unfolded meanwhile, the master's own copy. */
  #copyOf(lone: LoneLock): MasterCopy | undefined {
    if (this.#tables.holders.lone.isHeld(lone)) return copyOfLone(this.#engine, lone)
    return this.#unfolded(lone.session, lone.lock)
  }

  copyAt(key: ResourceKey): MasterCopy | undefined {
    const { space, name, path } = nameOf(key)
    const lone = path === undefined ? this.#locks.get(space, name) : undefined
    const isHeld = lone !== undefined && this.#tables.holders.lone.isHeld(lone)
    return isHeld ? copyOfLone(this.#engine, lone) : undefined
  }

  /** For the copy of a lone lock: that copy while the lock is lone, and the master's own copy once it is unfolded. */
  findAgain(copy: MasterCopy): MasterCopy | undefined {
    const { holder, lock, session, sessionLock } = copy
    if (holder !== this.#engine.view.self || lock !== NO_NUMBER) return undefined
    const isLone = this.#tables.holders.lone.of(session)?.get(sessionLock) !== undefined
    return isLone ? copy : this.#unfolded(session, sessionLock)
  }

  #unfolded(session: number, sessionLock: number): MasterCopy | undefined {
    const { holders, masters } = this.#tables
    const full = holders.registry.lockOf(session, sessionLock)
    return full && masters.copies.get(this.#engine.view.self, full.number)
  }

  /** Checks L1, and that each session finds its lone locks. Throws `InvariantViolation`. */
  check(): void {
    const { holders, masters } = this.#tables
    let held = 0
    for (const lone of this.#locks) {
      const key = keyOfLone(lone)
      const isDouble = masters.trees.get(key) !== undefined || holders.registry.trees.has(key)
      invariant(!isDouble, 'a name has a lone lock or rows in other tables, never both')
      if (lone.session === 0) continue
      held += 1
      const isEnded = !holders.registry.sessions.has(lone.session)
      invariant(isEnded || holders.lone.isHeld(lone), 'a lone lock is found by its session')
    }
    invariant(held === holders.lone.count, 'the count of lone locks is right')
  }
}

/** Shows a lone lock as its master would keep it, for code that only reads. No table has this copy. */
function copyOfLone(engine: ClusterView, lone: LoneLock): MasterCopy {
  const { counter, common } = lone
  const { takenOver, entryAt } = common
  const fields = { key: keyOfLone(lone), takenOver, counter, entryAt }
  return masterCopyOf(engine, lone, new Tree(fields, { last: 0 }).root, NO_NUMBER)
}
