/**
 * Saved state that preserves locks across the restart of a single-node cluster. Clients reclaim their own
 * locks, so the record in the data directory needs only a list of sessions.
 *
 *     `saved-sessions.ts`  a ping asks for an extension ──► the session is saved ──► it gets one
 *     `saving.ts`          graceful shutdown ──► saves sessions with locks, orphans and value blocks
 *                          ──► `closed` with `keptMs`
 *     `restoring.ts`       the next incarnation grants nothing until every saved session is serving,
 *                          or `keptMs` has elapsed
 *     `carried-state.ts`   it keeps what it has restored on disk, until that ends or a new save replaces it
 *
 * Invariants:
 *
 * - K1: A lease of `keptMs` is granted only to a session that is on disk, and the session stays there until
 *   that lease ends. Otherwise the node could crash, restart without waiting for the session, and grant its
 *   locks a second time.
 * - K2: The next incarnation counts `keptMs` from its own start. A client counts from an earlier ping, so its
 *   lease expires first.
 * - K3: The next incarnation processes no reclaim until it has restored the orphans and value blocks.
 * - K4: The node saves only as the sole member and voter, and exchanges no packets while its record has saved
 *   state. Otherwise another node could join, take over, and grant locks without knowing of the extended
 *   leases.
 * - K5: Value blocks from a save older than `keptMs` are invalid, because another incarnation may have
 *   granted locks since.
 * - K6: A purged or adopted orphan never reappears. So the node accepts no lock calls after saving, only a
 *   graceful shutdown adds orphans to the disk, and a restored one leaves it before any session learns of its end.
 * - K7: A saved session's persistent locks become orphans only once `keptMs` has elapsed and no route can
 *   reclaim them. The node grants nothing until then, so a program that dies in a late failover leaves them, too.
 *
 * The next incarnation must find this record or its restart file (`host/restart-file.ts`). A new container
 * may have lost both, so a node with an empty data directory also waits if the directories for restart files are less
 * than 10 s old. That requires a file system with creation times. A node that listens beyond loopback has no
 * restart file, and cannot detect a stale copy of its data directory.
 */
import { isSavedSession, isSavedValue, savedLocksMax } from '@holdfast/lock-engine'
import { ORDERED_PROMISE_MAX, type View } from '@holdfast/membership'
import { type DurableRecord, isAttachedItem } from '@holdfast/membership/internal'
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
import { isProgram } from '../peers/admin-rpc.ts'
import type { Outbox } from '../peers/outbox.ts'
import type { Disk } from '../reservations/log/follower.ts'
import type { StoredLog } from '../reservations/log/log.ts'
import { CarriedState, type SavedLocks, type SavedProgram } from './carried-state.ts'

/** The field `saved` of the node's record. */
export interface Saved extends SavedLocks {
  /**
   * Absent in format 1, which stores the held locks in `sessions`. Format 3 adds saved persistent locks
   * (`bequests`) and hand-overs by orphans, and format 4 `reservations`.
   */
  readonly format?: 2 | 3 | 4
  readonly keptMs: Millis
  /** Empty from format 2 on, so that an older release waits for `keptMs`. */
  readonly sessions: readonly SavedProgram[]
  /**
   * The ids of the sessions that the next incarnation waits for. If absent, it waits for the full `keptMs`.
   */
  readonly ids?: readonly string[]
  /** The wall-clock time of the save, in ms since 1970. */
  readonly at?: number
  /** In format 1: the locks may have changed since the save. */
  readonly isStale?: boolean
}

/** The oldest format that fits, so that a rollback loses as little as possible. */
function formatOf({ orphans, reservations }: Pick<Saved, 'orphans' | 'reservations'>): 2 | 3 | 4 {
  if (reservations !== undefined) return 4
  return orphans?.some(needsFormat3) ? 3 : 2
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
    format: (value) => value === 2 || value === 3 || value === 4,
    reservations: isListOf(isAttachedItem, savedLocksMax),
    ids: isListOf(isText(64), savedLocksMax),
    orphans: isListOf(isSavedProgram, savedLocksMax),
    values: isListOf(isSavedValue, savedLocksMax),
    hasAllValues: isFlag,
    at: isUint(),
    isStale: isFlag,
  },
)

/**
 * Substitutes for saved state that is missing or unreadable. All calls wait for the longest possible lease.
 */
export const UNKNOWN: Saved = { keptMs: ORDERED_PROMISE_MAX, sessions: [] }

/** Notes that no extension of this node is valid (T8 in `failover.md`). */
const CLEAN: Saved = { format: 2, keptMs: 0, sessions: [], ids: [] }

/** The membership numbers its writes from 1. */
export const WRITE_TO_SAVE = 0
const WRITE_TO_FORGET = -1
export const WRITE_THE_LIST = -2
export const WRITE_TO_SHRINK = -3
export const WRITE_THE_LOG = -4
const WRITE_THE_NOTE = -5
export const WRITE_TO_ERASE = -6

/** The record of a node: that of the membership, the saved locks, and the log of reservations. */
export class SavedRecord implements Disk {
  log: StoredLog | undefined
  /** True while each write notes that no extension is valid. */
  hasNote = false
  readonly carried: CarriedState = new CarriedState()
  readonly #outbox: Outbox
  #membership: unknown
  /** The node adds this to each record that it writes. */
  #saved: Saved | undefined
  /** What the disk had, while it is unreadable. A release that can read it may yet start. */
  #unreadable: unknown
  /** The field `saved` in the last write. */
  #written: unknown
  /** Wall-clock time minus this incarnation's monotonic time. */
  #wallClockOffset: number | undefined

  constructor(record: unknown, outbox: Outbox) {
    this.#outbox = outbox
    this.#membership = record
    if (typeof record !== 'object' || record === null) return
    const { saved, reservations, ...membership } = record as Record<string, unknown>
    this.#membership = membership
    this.log = reservations as StoredLog | undefined
    this.#written = saved
    if (saved !== undefined) this.#saved = isSaved(saved) ? (saved as Saved) : UNKNOWN
    if (this.#saved === UNKNOWN) this.#unreadable = saved
    this.hasNote = this.#saved?.keptMs === 0 && this.#saved.ids?.length === 0
    if (this.hasNote) this.#saved = undefined
  }

  get membership(): unknown {
    return this.#membership
  }

  /** The newest view that the record has. */
  get view(): View | undefined {
    return (this.#membership as DurableRecord | undefined)?.view
  }

  get saved(): Saved | undefined {
    return this.#saved
  }

  /** True while the node must not exchange packets (K4). */
  get blocksPeerTraffic(): boolean {
    return this.#saved !== undefined
  }

  noteTime(timeOfDay: number | undefined, now: Instant): void {
    if (timeOfDay !== undefined) this.#wallClockOffset = timeOfDay - now
  }

  /** Carries the previous incarnation's session list into every record that this one writes. */
  carryForward({ keptMs, ids, at }: Saved): void {
    this.#saved = defined<Saved>({ keptMs, sessions: [], ids, at })
  }

  save(saved: Pick<Saved, 'keptMs' | 'ids'> & SavedLocks, write: number, now: Instant): void {
    const at =
      this.#wallClockOffset === undefined ? undefined : Math.round(this.#wallClockOffset + now)
    this.#saved = defined<Saved>({ sessions: [], ...saved, at })
    this.#unreadable = undefined
    this.store(write)
  }

  /** Removes the list of sessions, and with it the saved state unless some is carried. */
  forget(): void {
    if (this.#saved === undefined || (this.#saved.ids?.length === 0 && !this.carried.isEmpty))
      return
    this.#saved = this.carried.isEmpty ? undefined : { ...this.#saved, ids: [] }
    this.#unreadable = undefined
    this.store(WRITE_TO_FORGET)
  }

  /** Writes or erases the note. */
  setNote(hasNote: boolean): void {
    this.hasNote = hasNote
    this.store(hasNote ? WRITE_THE_NOTE : WRITE_TO_ERASE)
  }

  /** The record with the note, for the end of a shutdown. */
  get asClean(): unknown {
    if (this.#saved !== undefined || this.#membership === undefined) return undefined
    return this.#with(CLEAN)
  }

  #with(saved: unknown): unknown {
    return {
      ...(this.#membership as object),
      ...defined<Record<string, unknown>>({ saved, reservations: this.log }),
    }
  }

  is(storageId: string, cluster: string): boolean {
    const own = this.#membership as DurableRecord | undefined
    return own?.storageId === storageId && own.view?.clusterId === cluster
  }

  writeLog(log: StoredLog): void {
    this.log = log
    const record = this.#with(this.#written)
    this.#outbox.put({ kind: 'store', write: WRITE_THE_LOG, record, isLog: true })
  }

  /** Writes the record, for the membership or for the saved locks. */
  store(write: number, membership: unknown = this.#membership): void {
    this.#membership = membership
    if (membership === undefined) return
    const whole = this.#saved && { ...this.#saved, ...this.carried.toWrite() }
    const note = this.hasNote ? CLEAN : undefined
    this.#written = this.#unreadable ?? (whole ? { format: formatOf(whole), ...whole } : note)
    const record = this.#with(this.#written)
    const mark =
      write > WRITE_TO_SAVE || write <= WRITE_TO_SHRINK
        ? {}
        : { hasSaved: write !== WRITE_TO_FORGET }
    this.#outbox.put({ kind: 'store', write, record, ...mark })
  }

  /** `locks`: how many locks survive, as far as this incarnation knows. */
  observe(kind: 'locks-saved' | 'locks-restored', locks: number): void {
    const { ids = [], keptMs } = this.#saved ?? UNKNOWN
    this.#outbox.observe({ kind, programs: ids.length, locks, keptMs })
  }
}
