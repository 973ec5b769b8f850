/** Retires the names whose compact locks have been freed. */
import type { Instant } from '@holdfast/primitives'
import type { Directory } from '../directory/directory.ts'
import type { HolderTable } from '../holder/holder-table.ts'
import type { MasterServices } from '../master/master-services.ts'
import { type CompactLock, counterOf, keyOfCompact } from '../model/compact-lock.ts'
import type { CompactTable } from './compact-table.ts'

/** The pause between scans of all names while too many are idle, ms. */
const PRESSURE_SCAN_PAUSE_MS = 250

interface OtherTables {
  readonly holders: HolderTable
  readonly directory: Directory
}

interface OwnTables {
  readonly names: CompactTable
  readonly masterCopies: { readonly size: number }
  readonly processCopies: { readonly size: number }
  isClosed(compact: CompactLock): boolean
}

export class IdleNames {
  readonly #engine: MasterServices
  readonly #tables: OtherTables
  readonly #own: OwnTables
  #isRetiring = false
  #retiredAt: Instant = 0

  constructor(engine: MasterServices, tables: OtherTables, own: OwnTables) {
    this.#engine = engine
    this.#tables = tables
    this.#own = own
  }

  /**
   * Names that are used once would fill the heap, and their own directory node gets them back without a message. Not for
   * `freeNow`: to get a name back costs more than its whole synchronous pair.
   */
  retireIfSurplus(compact: CompactLock): void {
    const { view, limits } = this.#engine
    const hasManyIdle = this.#idleCount() > limits.portion
    const isIndexedHere = compact.common.entryAt === view.self && this.#engine.isOpen
    if (hasManyIdle && isIndexedHere) this.#retire(compact)
  }

  #idleCount(): number {
    const { names, processCopies, masterCopies } = this.#own
    return names.size - this.#tables.holders.compact.count + processCopies.size - masterCopies.size
  }

  deadline(): Instant | undefined {
    const idle = this.#idleCount()
    if (idle === 0 || this.#isRetiring) return undefined
    const { capacity, limits } = this.#engine
    // The scan reads all names, so a few idle ones do not justify running it early.
    const isUrgent = capacity.hasTooManyIdle(idle) && idle * 16 >= this.#own.names.size
    return this.#retiredAt + (isUrgent ? PRESSURE_SCAN_PAUSE_MS : limits.idleMs / 2)
  }

  /** Retires names that have long been idle, in chunks. */
  tick(): void {
    const due = this.deadline()
    if (due === undefined || this.#engine.now < due) return
    this.#isRetiring = true
    this.#engine.begin(this.#retireIdle())
  }

  *#retireIdle(): Generator<void, void> {
    const { capacity, limits } = this.#engine
    const idleMs = capacity.hasTooManyIdle(this.#idleCount()) ? 0 : limits.idleMs
    for (const compact of this.#own.names) {
      const isDue = compact.session === 0 && this.#engine.now - compact.since >= idleMs
      if (isDue && !this.#own.isClosed(compact)) this.#retire(compact) // L6
      // Yield only after the check, because the object may be replaced during the pause.
      yield
    }
    this.#isRetiring = false
    this.#retiredAt = this.#engine.now
  }

  /**
   * Has the directory node forget the name. If the message is lost, the directory node learns it at the next
   * lookup.
   */
  #retire(compact: CompactLock): void {
    const counter = counterOf(this.#engine.view, compact)
    const directory = this.#engine.directoryOf({ space: compact.common.space, name: compact.name })
    this.#own.names.remove(compact)
    // A reclaim may come before the directory node has the message, so this node keeps the counter, too (E3).
    this.#tables.directory.noteCounter(counter)
    if (directory !== this.#engine.view.self)
      this.#engine.send(directory, { kind: 'retire', key: keyOfCompact(compact), counter })
  }
}
