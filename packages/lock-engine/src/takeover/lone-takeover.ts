/**
 * The view-change steps for uncontended locks in compact form (lone locks). Each one whose name moves to
 * another master is *unfolded* into an ordinary `HeldLock` and master copy, which the normal steps then hand
 * over (L2 in `../lone/lone-locks.ts`). Otherwise nobody would report it, and the new master could grant a
 * conflicting lock. For names that stay, the node sends entries to their new directory nodes.
 */

import type { LoneLocks } from '../lone/lone-locks.ts'
import { keyOfLone, type LoneLock } from '../model/lone-lock.ts'
import { entryFor, type Transfer } from '../protocol/transfer.ts'
import type { Job } from '../services/long-work.ts'
import type { ViewChange } from './rule.ts'

export class LoneTakeover {
  readonly #table: LoneLocks
  /** True when the entries for the view before were not all sent. */
  #isBehind = false
  /** Entries of locks that were unfolded before the scan reached them. */
  #early: Transfer[] = []

  constructor(table: LoneLocks) {
    this.#table = table
  }

  /** Call this before the other tables install the view. */
  *install(change: ViewChange): Job {
    const table = this.#table
    const { view, takenAway } = change
    this.#isBehind = table.onUnfold !== undefined
    table.onUnfold = undefined
    this.#early = []
    table.names.forgetShared()
    table.masterHalves.strand(change.lost)
    if (!change.movesNothing) yield* table.holderHalves.install(change.apply)
    if (table.names.size === 0) return
    for (const root of takenAway) table.unfoldKey(root)
    const isStaying = view.members.some(({ id, eligible }) => id === view.self && eligible)
    if (!isStaying) yield* this.#unfoldAll()
    else if (table.names.newestTakeover > view.lastActive) {
      for (const lone of table.names) {
        if (lone.common.takenOver > view.lastActive) table.unfold(lone)
        yield
      }
    }
    // The master table prepares its entries next. A lock that unfolds after that needs an entry of its own.
    table.onUnfold = (lone) => {
      const entry = this.#entryOf(lone, change)
      if (entry !== undefined) this.#early.push(entry)
    }
  }

  /** The view is active, and all reclaims are done. */
  *activate(): Job {
    for (const group of this.#table.masterHalves.groups.values()) {
      if (group.state === 'stranded') this.#table.freeGroup(group)
      yield
    }
  }

  /** This node hands all its trees over. A name without locks needs no master. */
  *#unfoldAll(): Job {
    for (const lone of this.#table.names) {
      if (lone.session === 0) this.#table.names.remove(lone)
      else this.#table.unfold(lone)
      yield
    }
  }

  /** Incrementally yields the entries of all names, for the directory nodes of the installed view. */
  *entries(change: ViewChange): Generator<Transfer | undefined, void> {
    // When nothing moves, the directory nodes know all names from the view before.
    const names = change.movesNothing && !this.#isBehind ? [] : this.#table.names
    for (const lone of names) {
      yield this.#entryOf(lone, change)
      yield* this.#early.splice(0)
    }
    yield* this.#early.splice(0)
    this.#table.onUnfold = undefined
    this.#isBehind = false
  }

  /** Returns nothing when the directory node knows the name already. */
  #entryOf(lone: LoneLock, change: ViewChange): Transfer | undefined {
    const { self: master, epoch } = change.view
    const key = keyOfLone(lone)
    const { takenOver, entryAt } = lone.common
    const to = change.directory(key)
    if (!this.#isBehind && change.keepsEntry(entryAt, to)) return undefined
    lone.common = this.#table.names.share({ ...lone.common, entryAt: to })
    return to === master ? undefined : entryFor(to, key, { master, takenOver }, epoch)
  }
}
