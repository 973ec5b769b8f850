/**
 * Lets locks survive the restart of a node that is alone. Their clients reclaim them, so the disk needs only a list of
 * sessions. A *start* is one run of the node, and the *record* is the value that the node keeps in its data folder.
 *
 *     `session-list.ts`  `lock.backUp()` ──► the session is on the list ──► its promises last `keptMs`
 *     `saving.ts`        an orderly stop ──► all sessions with locks, the orphans and the value blocks ──► `closed` with `keptMs`
 *     `restoring.ts`     the next start grants nothing until each listed session is serving, or `keptMs` has ended
 *
 * Invariants:
 * - K1: The node promises `keptMs` only to a session that is on its disk, and keeps it there until that promise has ended.
 * - K2: The next start counts `keptMs` from its own beginning. A program counts from an earlier ping, so its trust ends first.
 * - K3: The next start takes no reclaim before it has restored the orphans and the value blocks.
 * - K4: The node saves only as the only member and voter. It exchanges no packets while its record has a list. So no other
 *   node can get the right to grant locks meanwhile.
 * - K5: Another start may have granted locks since a save that is older than `keptMs`. Its values are not valid then.
 * - K6: An orphan that was purged or adopted does not come back. So the start that has saved takes no further call on locks,
 *   and only the record of an orderly stop has orphans.
 * - K7: The persistent locks of a listed session become orphans only when `keptMs` has ended, and no route can bring them back.
 *
 * The next start must find this record, or its mark (`host/saved-mark.ts`). A new container may have lost both. So a node with an
 * empty folder also waits when the folders for marks are younger than 10 s. That needs a file system with times of creation.
 * A node that listens for other machines has no mark, and cannot notice an older copy of its folder.
 */
import {
  isSavedSession,
  isSavedValue,
  type SavedSession,
  type SavedValue,
  savedLocksMax,
} from '@holdfast/lock-engine'
import { ORDERED_PROMISE_MAX } from '@holdfast/membership'
import type { Instant, Millis } from '@holdfast/primitives'
import {
  type Check,
  defined,
  hasShape,
  isFlag,
  isListOf,
  isText,
  isUint,
} from '@holdfast/primitives/internal'
import type { Program } from '@holdfast/session'
import type { Outbox } from '../peers/outbox.ts'
import { isProgram } from '../peers/questions.ts'

/** A saved session, and whose it is. */
export interface SavedProgram extends SavedSession {
  readonly program?: Program
  /** The id of a listed session. */
  readonly id?: string
}

/** The field `saved` of the node's record. */
export interface Saved {
  /** Absent in format 1, which has the held locks themselves in `sessions`. Only format 3 has `bequests` and hand-overs. */
  readonly format?: 2 | 3
  readonly keptMs: Millis
  /** Empty from format 2 on, so that an older release waits for `keptMs`. */
  readonly sessions: readonly SavedProgram[]
  /** The ids of the sessions that the next start waits for. Absent: it waits for the whole `keptMs`. */
  readonly ids?: readonly string[]
  readonly orphans?: readonly SavedProgram[]
  readonly values?: readonly SavedValue[]
  /** True when each resource that is not in `values` had the empty value. So a million plain locks need no room. */
  readonly hasAllValues?: boolean
  /** The time of day of the save, in ms since 1970. */
  readonly at?: number
  /** In format 1: the locks may have changed since the save. */
  readonly isStale?: boolean
}

function needsFormat3({ bequests, locks }: SavedProgram): boolean {
  return bequests !== undefined || locks.some(({ handOver }) => handOver !== undefined)
}

const hasProgram = hasShape<Pick<SavedProgram, 'program' | 'id'>>(
  {},
  { program: isProgram, id: isText(64) },
)
const isSavedProgram: Check<SavedProgram> = (value) => isSavedSession(value) && hasProgram(value)

const isSaved = hasShape<Saved>(
  { keptMs: isUint(ORDERED_PROMISE_MAX), sessions: isListOf(isSavedProgram, savedLocksMax) },
  {
    format: (value) => value === 2 || value === 3,
    ids: isListOf(isText(64), savedLocksMax),
    orphans: isListOf(isSavedProgram, savedLocksMax),
    values: isListOf(isSavedValue, savedLocksMax),
    hasAllValues: isFlag,
    at: isUint(),
    isStale: isFlag,
  },
)

/** Stands for a promise that this start cannot read. All calls wait for as long as any promise lasts. */
export const UNKNOWN: Saved = { keptMs: ORDERED_PROMISE_MAX, sessions: [] }

/** The membership numbers its writes from 1. */
export const WRITE_TO_SAVE = 0
const WRITE_TO_FORGET = -1
export const WRITE_THE_LIST = -2

/** The record of a node: that of the membership, and the saved locks. */
export class SavedRecord {
  readonly #outbox: Outbox
  #membership: unknown
  /** The node adds this to each record that it writes. */
  #saved: Saved | undefined
  /** An instant of this start's clock plus this offset is the time of day. */
  #dayOffset: number | undefined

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

  noteTime(timeOfDay: number | undefined, now: Instant): void {
    if (timeOfDay !== undefined) this.#dayOffset = timeOfDay - now
  }

  /** Keeps the list of an earlier start in each record that this start writes (K6). */
  carryOn({ keptMs, ids, at }: Saved): void {
    this.#saved = defined<Saved>({ format: 2, keptMs, sessions: [], ids, at })
  }

  save(
    saved: Pick<Saved, 'keptMs' | 'ids' | 'orphans' | 'values' | 'hasAllValues'>,
    write: number,
    now: Instant,
  ): void {
    const at = this.#dayOffset === undefined ? undefined : Math.round(this.#dayOffset + now)
    const format = saved.orphans?.some(needsFormat3) ? 3 : 2
    this.#saved = defined<Saved>({ format, sessions: [], ...saved, at })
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

  /** `locks`: how many locks survive, as far as this start knows them. */
  observe(kind: 'locks-saved' | 'locks-restored', locks: number): void {
    const { ids = [], keptMs } = this.#saved ?? UNKNOWN
    this.#outbox.observe({ kind, programs: ids.length, locks, keptMs })
  }
}
