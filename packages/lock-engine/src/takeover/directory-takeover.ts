/**
 * The directory node's steps in a view change. `../directory/directory.ts` states the invariants.
 *
 * A new view may hash names to this node for which it has no entries. It collects them from the transfers,
 * and appoints no master for such a name until `open` (D2). Otherwise a lookup that overtakes the existing
 * master's entry would create a second master. The node also applies the takeover rule to the entries that it
 * already has (D3, D4).
 */
import type { Epoch } from '@holdfast/primitives'
import type { CompactLocks } from '../compact/compact-locks.ts'
import type { Directory, Entry, WaitingLookup } from '../directory/directory.ts'
import { candidatesOf } from '../model/rendezvous.ts'
import { type ResourceKey, rootOf } from '../model/resource-key.ts'
import type { Mastery } from '../model/view.ts'
import { entryFor, type Transfer } from '../protocol/transfer.ts'
import type { Job } from '../services/long-work.ts'
import type { ClusterView, Services } from '../services/services.ts'
import type { ViewChange } from './rule.ts'

/** After this many views without `open`, this node treats all its names as closed (D2). */
const unopenedViewsMax = 16

export class DirectoryTakeover {
  readonly #engine: Services & ClusterView
  readonly #table: Directory
  readonly #compact: CompactLocks
  #change: ViewChange | undefined
  /** Updates the entries of an older view; `undefined` when all are up to date. */
  #updating: Generator<Transfer | undefined, void> | undefined

  constructor(engine: Services & ClusterView, table: Directory, compact: CompactLocks) {
    this.#compact = compact
    this.#engine = engine
    this.#table = table
  }

  *install(change: ViewChange): Job {
    const table = this.#table
    // Finish the older view first, because each entry has to pass through every view.
    while (this.#updating?.next().done === false) yield
    const isUpdating = table.entries.size > 0 && !change.movesNothing
    table.isOutdated = isUpdating
      ? (key, entry) => entry.toldIn !== change.view.epoch && change.apply(key, entry) !== entry
      : undefined
    this.#updating = isUpdating ? this.#bringUpToDate(change) : undefined
    this.#change = change
    table.beginView()
    if (table.openThrough.length === 0) return
    table.openThrough.push(candidatesOf(change.view))
    if (table.openThrough.length > unopenedViewsMax) table.openThrough = []
  }

  /** Updates the entries incrementally. Yields records for the new masters named in view notes (D3). */
  *entries(): Generator<Transfer | undefined, void> {
    if (this.#updating !== undefined) yield* this.#updating
    this.#updating = undefined
    this.#table.isOutdated = undefined
    for (const waiting of this.#table.takeWaiting()) this.#lookUpAgain(waiting)
  }

  /** The name may have become a compact lock while the lookup waited, and a compact lock has no entry (D1). */
  #lookUpAgain({ from, lookup }: WaitingLookup): void {
    this.#compact.expandKey(rootOf(lookup.key))
    this.#table.onLookup(from, lookup)
  }

  *#bringUpToDate(change: ViewChange): Generator<Transfer | undefined, void> {
    const { epoch } = change.view
    const { entries } = this.#table
    for (const [key, entry] of entries.entries()) {
      // Do not yield between reading an entry and updating it, because it may be replaced during the pause.
      yield entry.toldIn === epoch ? undefined : this.#update(key, entry, change)
    }
  }

  /** Returns a record for the new master, if a note has moved the name there. */
  #update(key: ResourceKey, entry: Entry, change: ViewChange): Transfer | undefined {
    const { self, epoch } = change.view
    if (change.directory(key) !== self) {
      this.#table.forget(key)
      return undefined
    }
    const mastery = change.apply(key, entry)
    if (mastery === entry) return undefined
    if (!this.#table.isOpen(key)) {
      // The entry may be an outdated report (D2). Each node that still refers to the name reports its new master.
      this.#table.forget(key)
      return undefined
    }
    this.#table.put(key, { ...mastery, toldIn: epoch })
    return mastery.master === self ? undefined : entryFor(mastery.master, key, mastery)
  }

  /**
   * Learns the master of a name that this node must index from now on. The record may come from an older view.
   * Then a record of a newer view replaces it, and a later takeover makes it void, because the other nodes
   * report again. For names that are open there is nothing to learn (D2).
   */
  accept(key: ResourceKey, { master, takenOver }: Mastery, toldIn: Epoch): void {
    const { view } = this.#engine
    if (this.#engine.directoryOf(key) !== view.self || this.#table.isOpen(key)) return
    const known = this.#table.entries.get(key)
    // A report describes the start of its view, so an appointment in the same view is newer.
    if (known !== undefined && known.toldIn >= toldIn) return
    const entry = { master, takenOver, toldIn }
    const stands = takenOver === view.epoch || this.#change?.apply(key, entry) === entry
    if (stands) this.#table.put(key, entry)
  }

  *open(): Job {
    const table = this.#table
    table.openThrough = [candidatesOf(this.#engine.view)]
    for (const waiting of table.takeWaiting()) yield this.#lookUpAgain(waiting)
    this.#engine.begin(this.#forgetUnreported())
  }

  /** Deletes names that this node took over and no holder has reported. So the next view need not close them. */
  *#forgetUnreported(): Job {
    const { entries } = this.#table
    for (const key of entries.keys()) {
      yield
      if (!this.#engine.isOpen) return
      this.#table.forgetIfUnreported(key)
    }
  }
}
