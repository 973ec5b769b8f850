import { invariant } from '@holdfast/primitives/internal'
import type { HolderTable } from '../holder/holder-table.ts'
import type { MasterTable } from '../master/master-table.ts'
import { type MasterCopy, Tree } from '../master/resource.ts'
import { type CompactLock, keyOfCompact, unmastered } from '../model/compact-lock.ts'
import { has } from '../model/flags.ts'
import { hasInName, nameOf, type ResourceKey } from '../model/resource-key.ts'
import type { QueryFilter } from '../protocol/query-messages.ts'
import type { ClusterView, Services } from '../services/services.ts'
import type { CompactTable } from './compact-table.ts'
import { masterCopyOf } from './full-copy.ts'
import { type CompactMasterCopies, type CompactMasterCopy, isMasterCopy } from './master-copies.ts'

interface OtherTables {
  readonly holders: HolderTable
  readonly masters: MasterTable
}

interface OwnTables {
  readonly names: CompactTable
  readonly masterCopies: CompactMasterCopies
  readonly processCopies: { readonly size: number }
}

/** A compact lock has no number between nodes. */
const NO_NUMBER = 0

/** Reads compact locks for queries, reports and checks, without expanding them. */
export class CompactReader {
  readonly #engine: Services & ClusterView
  readonly #tables: OtherTables
  readonly #locks: CompactTable
  readonly #own: OwnTables

  constructor(engine: Services & ClusterView, tables: OtherTables, own: OwnTables) {
    this.#engine = engine
    this.#tables = tables
    this.#locks = own.names
    this.#own = own
  }

  /** All names, with or without a lock. They may come and go meanwhile. */
  get names(): Iterable<CompactLock> {
    return this.#locks
  }

  /** False for a name without a lock, an unreported copy, and a lock that only waits for its turn to be freed. */
  isGranted(compact: CompactLock): boolean {
    return isMasterCopy(compact)
      ? compact.group.state === 'held' || compact.group.state === 'retained'
      : this.#tables.holders.compact.isHeld(compact)
  }

  /** As `find`, for the locks that are compact master copies at the time of this call. */
  findMasterCopies({
    holder,
    session,
  }: Pick<QueryFilter, 'holder' | 'session'>): Iterable<MasterCopy | undefined> {
    const groups = [...this.#own.masterCopies.groups.values()].filter(
      (one) => one.holder === (holder ?? one.holder) && one.session === (session ?? one.session),
    )
    return this.#copiesOf(groups.map(({ copies }) => [...copies.values()]))
  }

  *#copiesOf(lists: readonly (readonly CompactMasterCopy[])[]): Iterable<MasterCopy | undefined> {
    for (const copies of lists)
      for (const copy of copies) yield this.findAgain(copyOfCompact(this.#engine, copy))
  }

  locks(): readonly CompactLock[] {
    return [...this.#tables.holders.registry.sessions.values()].flatMap(({ compact }) =>
      compact.each(),
    )
  }

  /**
   * Iterates over the compact locks of a node or session, tolerating concurrent changes. Yields `undefined` for
   * a step without a result. Includes locks expanded since the scan began: their copies have a `serial` above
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
      const compact = entry?.compact.each() ?? []
      const full = [...(entry?.locks.values() ?? [])]
      for (const lock of compact) yield this.#copyOf(lock)
      for (const { number } of full) {
        const copy = this.#tables.masters.copies.get(self, number)
        yield copy !== undefined && copy.serial > newest ? copy : undefined
      }
    }
  }

  /**
   * Finds the compact locks whose full names contain these bytes. Yields `undefined` for a step without a
   * result.
   */
  *search(bytes: string): Generator<MasterCopy | undefined, void> {
    for (const compact of this.#locks) {
      const isSought = hasInName({ space: compact.common.space, name: compact.name }, bytes)
      const isFound = isSought && this.isGranted(compact)
      yield isFound ? copyOfCompact(this.#engine, compact) : undefined
    }
  }

  /** The lock as its master would keep it. If the lock was expanded meanwhile, the master's own copy. */
  #copyOf(compact: CompactLock): MasterCopy | undefined {
    if (has(compact.terms, unmastered)) return undefined
    if (this.#tables.holders.compact.isHeld(compact)) return copyOfCompact(this.#engine, compact)
    return this.#expanded(compact.session, compact.lock)
  }

  copyAt(key: ResourceKey): MasterCopy | undefined {
    const { space, name, path } = nameOf(key)
    const compact = path === undefined ? this.#locks.get(space, name) : undefined
    const isHeld = compact !== undefined && this.isGranted(compact)
    return isHeld ? copyOfCompact(this.#engine, compact) : undefined
  }

  /** For the copy of a compact lock: that copy while the lock is compact, and the master's own copy once it is expanded. */
  findAgain(copy: MasterCopy): MasterCopy | undefined {
    const { holder, lock, session, sessionLock } = copy
    if (lock !== NO_NUMBER) return undefined
    const { key } = copy.resource
    const resource = this.#tables.masters.trees.get(key) ?? this.copyAt(key)?.resource
    for (const one of resource?.copies() ?? []) {
      if (one.holder === holder && one.session === session && one.sessionLock === sessionLock)
        return one.lock === NO_NUMBER ? copy : one
    }
    return undefined
  }

  #expanded(session: number, sessionLock: number): MasterCopy | undefined {
    const { holders, masters } = this.#tables
    const full = holders.registry.lockOf(session, sessionLock)
    return full && masters.copies.get(this.#engine.view.self, full.number)
  }

  /** Checks L1, and that each session finds its compact locks. Throws `InvariantViolation`. */
  check(): void {
    const { holders, masters } = this.#tables
    let held = 0
    for (const compact of this.#locks) {
      const key = keyOfCompact(compact)
      const isDouble = masters.trees.get(key) !== undefined || holders.registry.trees.has(key)
      invariant(!isDouble, 'a name has a compact lock or rows in other tables, never both')
      if (compact.session === 0) continue
      held += 1
      if (isMasterCopy(compact)) {
        invariant(
          compact.group.copies.get(compact.number) === compact,
          'a compact master copy is found by its route',
        )
        continue
      }
      const isEnded = !holders.registry.sessions.has(compact.session)
      invariant(
        isEnded || holders.compact.isHeld(compact),
        'a compact lock is found by its session',
      )
    }
    const { masterCopies, processCopies } = this.#own
    invariant(
      held + processCopies.size === holders.compact.count + masterCopies.size,
      'the count of compact locks is right',
    )
  }
}

/** Shows a compact lock as its master would keep it, for code that only reads. No table has this copy. */
function copyOfCompact(engine: ClusterView, compact: CompactLock): MasterCopy {
  const { counter, common } = compact
  const { takenOver, entryAt } = common
  const fields = { key: keyOfCompact(compact), takenOver, counter, entryAt }
  return masterCopyOf(engine, compact, new Tree(fields, { last: 0 }).root, NO_NUMBER)
}
