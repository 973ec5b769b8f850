/**
 * Lets the locks of programs survive the orderly restart of a node that is alone. No other node could take them over.
 * A *start* is one run of the node, and the *record* is the value that the node keeps in its data folder.
 * `SavedRecord` writes the record. `keptMs` is how long the next start keeps the saved locks.
 *
 *     `saving.ts`     the wait for sessions to finish ends ──► the node freezes its lock tables, and saves the locks
 *                     the record is on the disk ──► `closed` with `keptMs`: the programs trust their locks for so long
 *     `restoring.ts`  the next start has recovered ──► it grants the saved locks again, to sessions that have ended
 *                     the programs continue these sessions, or `keptMs` ends ──► the node deletes the locks from the record
 *
 * `saving-ahead.ts` writes the locks of some programs while the node runs. The next start then restores them after a crash, too.
 *
 * Invariants:
 * - K1: The node promises `keptMs` only when the record on the disk has each lock that the session has heard of.
 * - K2: The next start counts `keptMs` from its own beginning. A program counts from an earlier ping, so its trust ends first.
 * - K3: The next start takes no call before it has restored all locks, or `keptMs` has ended.
 * - K4: The node saves only as the only member and voter. It exchanges no packets while its record has saved locks.
 *   So no other node can get the right to grant locks meanwhile.
 * - K5: Another start may have granted locks since the save. That is so when a later start has written the record, or the
 *   record is older than `keptMs`. The saved locks are *stale* then, and come back with new tokens and values that are not valid.
 * - K6: An orphan that was purged or adopted does not come back. So the start that has saved refuses all further calls on
 *   locks. And no start restores orphans from a record that a later start has written.
 * - K7: A start may stop while programs still trust the locks that it has restored. It then leaves the record as it is, or
 *   saves all these locks again for at least as long.
 *
 * Limits of a stop in order:
 * - Programs with few locks are saved first, and orphans last. A program gets all its locks saved, or only the persistent ones.
 * - The record must be on the disk within 3 s after the time to drain. So a slow disk can cost the locks.
 * - A session lease below 10 s leaves less time for the restart. So does a large record, which takes seconds to restore.
 * - Orphans are lost when the next start ends before it has logged `locks-restored`.
 * - No other node can join while the next start keeps saved locks.
 *
 * Limits of saving ahead of a crash:
 * - Waiting requests, orphans and locks that came after the last renewal are lost. The node lists the others with new tokens.
 * - While the disk fails, the node logs `store-failed` and goes on granting, and `lock.backUp()` gives false.
 * - The node refuses all programs for up to 10 s when a saved program outgrows the limit or takes a persistent lock.
 *   It also does so after `end-session` for a saved program that does not answer. A stop in that time costs the others their locks.
 * - The node saves nothing for 10 s after it has heard another node, or until all programs are back after a restart.
 *
 * The next start must find this record, or its mark (`host/saved-mark.ts`). A new container may have lost both. So a node with an
 * empty folder also waits when the folders for marks are younger than 10 s. That needs a file system with times of creation.
 * A node that listens for other machines has no mark, and cannot notice an older copy of its folder.
 */
import { isSavedSession, type SavedSession, savedLocksMax } from '@holdfast/lock-engine'
import { ORDERED_PROMISE_MAX } from '@holdfast/membership'
import { type Check, hasShape, isFlag, isListOf, isUint, type Millis } from '@holdfast/primitives'
import type { Program } from '@holdfast/session'
import { isProgram } from '../operators/questions.ts'
import type { Outbox } from '../outbox.ts'

/** A saved session, and whose it is. */
export interface SavedProgram extends SavedSession {
  readonly program?: Program
}

/** The field `saved` of the node's record. */
export interface Saved {
  readonly keptMs: Millis
  readonly sessions: readonly SavedProgram[]
  /** The time of day of the save, in ms since 1970. */
  readonly at?: number
  /** True in the records of later starts, and while the locks can still change. */
  readonly isStale?: boolean
}

const hasProgram = hasShape<Pick<SavedProgram, 'program'>>({}, { program: isProgram })
const isSavedProgram: Check<SavedProgram> = (value) => isSavedSession(value) && hasProgram(value)

const isSaved = hasShape<Saved>(
  { keptMs: isUint(ORDERED_PROMISE_MAX), sessions: isListOf(isSavedProgram, savedLocksMax) },
  { at: isUint(), isStale: isFlag },
)

/** Stands for a promise that this start cannot read. All calls wait for as long as any promise lasts. */
export const UNKNOWN: Saved = { keptMs: ORDERED_PROMISE_MAX, sessions: [] }

/** The membership numbers its writes from 1. */
export const WRITE_TO_SAVE = 0
const WRITE_TO_FORGET = -1
export const WRITE_AHEAD = -2

/** The record of a node: that of the membership, and the saved locks. */
export class SavedRecord {
  readonly #outbox: Outbox
  #membership: unknown
  /** The node adds these locks to each record that it writes. */
  #saved: Saved | undefined

  constructor(record: unknown, outbox: Outbox) {
    this.#outbox = outbox
    this.#membership = record
    if (typeof record !== 'object' || record === null || !('saved' in record)) return
    const { saved, ...membership } = record
    this.#membership = membership
    if (saved !== undefined) this.#saved = isSaved(saved) ? (saved as Saved) : UNKNOWN
  }

  get membership(): unknown {
    return this.#membership
  }

  get saved(): Saved | undefined {
    return this.#saved
  }

  /** True while the node must not exchange packets (K4). */
  get blocksPeerTraffic(): boolean {
    return this.#saved !== undefined
  }

  /** Keeps the locks of an earlier start in each record that this start writes. */
  carryOn(saved: Saved): void {
    this.#saved = { ...saved, isStale: true }
  }

  save(saved: Saved, write: number): void {
    this.#saved = saved
    this.store(write)
  }

  forget(): void {
    this.#saved = undefined
    this.store(WRITE_TO_FORGET)
  }

  /** Writes the record, for the membership or for the saved locks. */
  store(write: number, membership: unknown = this.#membership): void {
    const saved = this.#saved
    this.#membership = membership
    if (membership === undefined) return
    const record = saved === undefined ? membership : { ...(membership as object), saved }
    const mark = write > WRITE_TO_SAVE ? {} : { hasSaved: write !== WRITE_TO_FORGET }
    this.#outbox.put({ kind: 'store', write, record, ...mark })
  }

  observe(kind: 'locks-saved' | 'locks-restored'): void {
    const { sessions, keptMs } = this.#saved ?? UNKNOWN
    const locks = sessions.reduce((sum, session) => sum + session.locks.length, 0)
    this.#outbox.observe({ kind, programs: sessions.length, locks, keptMs })
  }
}
