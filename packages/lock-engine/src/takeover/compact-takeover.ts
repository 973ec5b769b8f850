/**
 * The view-change steps for compact locks. Whatever the reason why a name moves,
 * its holder and its old master send what they would for a full record, but in batches (`compact-batches.ts`).
 * `compact-arrivals.ts` has the new master's side. For names that stay, the node sends entries to their new directory
 * nodes.
 */

import type { CompactLocks } from '../compact/compact-locks.ts'
import { type CopyGroup, isMasterCopy } from '../compact/master-copies.ts'
import type { ProcessCopy } from '../compact/process-copies.ts'
import {
  type CompactLock,
  handoverMarks,
  keyOfCompact,
  mark,
  valueOfCompact,
} from '../model/compact-lock.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import { entryFor, type Transfer } from '../protocol/transfer.ts'
import type { Job } from '../services/long-work.ts'
import { CompactBatches, type Shipment } from './compact-batches.ts'
import type { LockTables } from './lock-tables.ts'
import type { ViewChange } from './rule.ts'

export class CompactTakeover {
  readonly batches: CompactBatches
  readonly #tables: LockTables
  readonly #table: CompactLocks
  /** True when the entries for the view before were not all sent. */
  #isBehind = false
  /** Entries of locks that were expanded before the scan reached them. */
  #early: Transfer[] = []

  constructor(tables: LockTables & { readonly compact: CompactLocks }) {
    this.batches = new CompactBatches(tables)
    this.#tables = tables
    this.#table = tables.compact
  }

  /** Call this before the other tables install the view. */
  *install(change: ViewChange): Job {
    const table = this.#table
    const { self: master } = change.view
    this.#isBehind = table.onExpand !== undefined
    table.onExpand = undefined
    this.#early = []
    table.names.forgetShared()
    yield* table.masterCopies.retain(change.lost)
    for (const copy of change.movesNothing ? [] : table.processCopies.all())
      yield this.#report(copy, change) // L5
    if (table.names.size === 0) return
    for (const root of change.takenAway) table.expandKey(root)
    const mayMove = change.movesAllOf({ master, takenOver: table.names.newestTakeover })
    for (const compact of mayMove ? table.names : []) {
      if (change.movesAllOf({ master, takenOver: compact.common.takenOver }))
        this.#handOver(compact, change) // L2
      yield
    }
    // The master table prepares its entries next. A lock that expands after that needs an entry of its own.
    table.onExpand = (compact) => {
      const entry = this.#entryOf(compact, change)
      if (entry !== undefined) this.#early.push(entry)
    }
  }

  /** Returns nothing if the name needs full records, because a note chooses the master. */
  #shipmentFor(key: ResourceKey, { view, newMaster, directory }: ViewChange): Shipment | undefined {
    const master = directory(key)
    if (view.notes.length > 0 && newMaster(key) !== master) return undefined
    return this.batches.shipmentTo({ master, takenOver: view.epoch })
  }

  #report(copy: ProcessCopy, change: ViewChange): void {
    const { processCopies } = this.#table
    const { compact: index } = this.#tables.holders
    const key = keyOfCompact(copy)
    if (change.apply(key, copy.mastery) === copy.mastery) return
    const to = index.hasFullLocksOn(key) ? undefined : this.#shipmentFor(key, change)
    if (!index.isHeld(copy)) processCopies.drop(copy)
    else if (to === undefined) processCopies.toRecord(copy)
    else {
      copy.mastery = to.mastery
      this.batches.add(to, copy.session, copy, { number: copy.number, marks: 0 })
    }
  }

  #handOver(compact: CompactLock, change: ViewChange): void {
    const table = this.#table
    const { directory, view } = this.#tables
    const key = keyOfCompact(compact)
    const to = this.#shipmentFor(key, change)
    const isIdle = table.freeIfEnded(compact) || compact.session === 0
    if (to === undefined && !isIdle) {
      table.expand(compact)
      return
    }
    table.names.remove(compact)
    // The compact lock stood for its entry, too. Without one, the name would be free before its holder has reported (D3).
    if (change.directory(key) === view.self)
      directory.index(key, { master: view.self, takenOver: compact.common.takenOver })
    if (to !== undefined && !isIdle) this.#ship(compact, to)
  }

  #ship(compact: CompactLock, to: Shipment): void {
    const table = this.#table
    const known = valueOfCompact(compact).valid ? handoverMarks : mark.handedOver
    // A closed name may have other locks, so this node vouches for nothing.
    const marks = table.isClosed(compact) ? 0 : known
    if (isMasterCopy(compact)) {
      table.masterCopies.remove(compact)
      if (marks !== 0)
        this.batches.add(to, compact.group, compact, { number: compact.number, marks })
      return
    }
    const number = this.#tables.holders.registry.nextNumber()
    table.processCopies.split(compact, number, to.mastery)
    this.batches.add(to, compact.session, compact, { number, marks })
  }

  /** The view is active, and all reclaims are done. */
  activate(): Job {
    return this.#free('retained')
  }

  /** Nobody can report or reclaim a lock any more (L8). */
  open(): Job {
    return this.#free('unreported')
  }

  *#free(state: CopyGroup['state']): Job {
    for (const group of this.#table.masterCopies.groups.values()) {
      if (group.state === state) this.#table.freeGroup(group)
      yield
    }
  }

  /** Incrementally yields the entries of all names, for the directory nodes of the installed view. */
  *entries(change: ViewChange): Generator<Transfer | undefined, void> {
    // When nothing moves, the directory nodes know all names from the view before.
    const names = change.movesNothing && !this.#isBehind ? [] : this.#table.names
    for (const compact of names) {
      yield this.#entryOf(compact, change)
      yield* this.#early.splice(0)
    }
    yield* this.#early.splice(0)
    this.#table.onExpand = undefined
    this.#isBehind = false
  }

  /** Returns nothing when the directory node knows the name already. */
  #entryOf(compact: CompactLock, change: ViewChange): Transfer | undefined {
    const { self: master, epoch } = change.view
    const key = keyOfCompact(compact)
    const { takenOver, entryAt } = compact.common
    const to = change.directory(key)
    if (!this.#isBehind && change.keepsEntry(entryAt, to)) return undefined
    compact.common = this.#table.names.share({ ...compact.common, entryAt: to })
    return to === master ? undefined : entryFor(to, key, { master, takenOver }, epoch)
  }
}
