/**
 * Lets the locks of programs survive the orderly restart of a node that is alone. No other node could take them over.
 * A *start* is one run of the node, and the *record* is the value that the node keeps in its data folder.
 *
 *     the start that stops   the time to drain ends ──► the lock layer stands still, and the node saves the locks
 *                            the record is on the disk ──► `closed` with `keptMs`: the programs trust their locks for so long
 *     the next start         its view is recovered ──► it grants the saved locks again, to sessions that have ended
 *                            the programs continue these sessions, or `keptMs` ends ──► the record forgets the locks
 *
 * Invariants:
 * - K1: The node promises `keptMs` only when the record on the disk has each lock that the session has heard of.
 * - K2: The next start counts `keptMs` from its own beginning. A program counts from an earlier ping, so its trust ends first.
 * - K3: The next start takes no call before it has restored all locks, or `keptMs` has ended.
 * - K4: The node saves only as the only member and voter. It exchanges no packets while its record has saved locks.
 *   So no other node can get a lease meanwhile.
 * - K5: Stale locks come back with new tokens, and with values that are not valid. They are stale when another start may
 *   have served since the save: a later start has written the record, or the record is older than `keptMs`.
 */
import {
  asStale,
  isSavedSession,
  type LockEngine,
  type SavedSession,
  savedLocksMax,
} from '@holdfast/lock-engine'
import { ORDERED_PROMISE_MAX } from '@holdfast/membership'
import { hasShape, type Instant, isFlag, isListOf, isUint, type Millis } from '@holdfast/primitives'
import type { SessionCall } from '@holdfast/session'
import type { SessionNumber } from './inputs.ts'
import type { NodeMachineOptions } from './options.ts'
import type { Outbox } from './outbox.ts'
import type { SavedCounts } from './outputs.ts'
import type { KnownSession } from './sessions.ts'

/** The field `saved` of the node's record. */
interface Saved {
  readonly keptMs: Millis
  readonly sessions: readonly SavedSession[]
  /** The time of day of the save, in ms since 1970. */
  readonly at?: number
  /** True in the records of later starts. */
  readonly isStale?: boolean
}

const isSaved = hasShape<Saved>(
  { keptMs: isUint(ORDERED_PROMISE_MAX), sessions: isListOf(isSavedSession, savedLocksMax) },
  { at: isUint(), isStale: isFlag },
)

/** Stands for a promise that this start cannot read. All calls wait for as long as any promise lasts. */
const UNKNOWN: Saved = { keptMs: ORDERED_PROMISE_MAX, sessions: [] }

/** The numbers of restored sessions begin here, far above those that a start gives out in its first seconds. */
const FIRST_RESTORED: SessionNumber = 1_000_000_000

/** The membership numbers its writes from 1. */
const WRITE_TO_SAVE = 0
const WRITE_TO_FORGET = -1

/** The parts of the node that a restart uses. */
export interface RestartContext {
  readonly self: string
  readonly engine: LockEngine
  readonly outbox: Outbox
  /** The engine has the locks of a session that has ended. They stay until `until`, or until its heir has them. */
  keep(session: SessionNumber, until: Instant): void
}

/** Splits the record of a node into that of the membership and the saved locks. */
export function partsOf(record: unknown): {
  readonly membership: unknown
  readonly saved?: unknown
} {
  if (typeof record !== 'object' || record === null || !('saved' in record))
    return { membership: record }
  const { saved, ...membership } = record
  return { membership, saved }
}

export class Restart {
  readonly #node: RestartContext
  /** The newest record of the membership. */
  #record: unknown
  /** The saved locks, which the node adds to each record that it writes. */
  #saved: Saved | undefined
  /** In the start that stops: the sessions that wait for the disk. */
  #saving: readonly SessionNumber[] | undefined
  /** In the next start: the steps that are left. `stuck`: some lock cannot be restored, so all calls wait. */
  #restoring: Generator<void, boolean, Instant> | 'stuck' | undefined
  readonly #restored = new Set<SessionNumber>()
  #keptUntil: Instant | undefined
  /** An instant of this start's clock plus this offset is the time of day. */
  #dayOffset: number | undefined

  constructor(node: RestartContext, { followsSaved, timeOfDay, ...options }: NodeMachineOptions) {
    const { membership, saved } = partsOf(options.membership.record)
    this.#node = node
    this.#record = membership
    if (saved === undefined && followsSaved !== true) return
    const known = isSaved(saved) ? (saved as Saved) : UNKNOWN
    const ageMs = timeOfDay === undefined || known.at === undefined ? 0 : timeOfDay - known.at
    const isStale = known.isStale === true || Math.abs(ageMs) > known.keptMs // K5
    this.#saved = { ...known, isStale: true }
    this.#restoring = known.sessions.length === 0 ? 'stuck' : this.#restore({ ...known, isStale })
  }

  /** True while the node must not exchange packets (K4). */
  get isSecluded(): boolean {
    return this.#saved !== undefined
  }

  /** Adds the saved locks to a record of the membership. */
  recordFor(membership: unknown): unknown {
    this.#record = membership
    return this.#saved === undefined
      ? membership
      : { ...(membership as object), saved: this.#saved }
  }

  #write(write: number): void {
    const record = this.recordFor(this.#record)
    const hasSaved = write === WRITE_TO_SAVE
    if (record !== undefined) this.#node.outbox.put({ kind: 'store', write, record, hasSaved })
  }

  /** True for the number of a write that the membership has not ordered. */
  isOwn(write: number): boolean {
    return write <= WRITE_TO_SAVE
  }

  // --- the start that stops -----------------------------------------------------------------------

  onLeave(timeOfDay: number | undefined, now: Instant): void {
    if (timeOfDay !== undefined) this.#dayOffset = timeOfDay - now
  }

  /** True while the lock layer must stand still (K1). */
  get isSaving(): boolean {
    return this.#saving !== undefined
  }

  /** True when the programs have the promise. The engine frees their locks then, so no session may be trusted. */
  get hasPromised(): boolean {
    return this.#saved !== undefined && this.#saved.isStale !== true && !this.isSaving
  }

  /** Begins to save the locks of these sessions. Returns false when there is none to save. */
  save(open: Iterable<KnownSession>, keptMs: Millis, now: Instant): boolean {
    const connected = [...open].filter(({ isEmbedded }) => !isEmbedded)
    const sessions = this.#node.engine.save(connected.map(({ session }) => session))
    if (sessions.size === 0) return false
    const at = this.#dayOffset === undefined ? {} : { at: Math.round(this.#dayOffset + now) }
    this.#saved = { keptMs, sessions: [...sessions.values()], ...at }
    this.#saving = [...sessions.keys()]
    this.#write(WRITE_TO_SAVE)
    return true
  }

  /** Ends the wait for the disk, if it was for this write. Returns the sessions whose locks the record has. */
  onWritten(write: number, isStored: boolean): readonly SessionNumber[] | undefined {
    const sessions = this.#saving
    if (write !== WRITE_TO_SAVE || sessions === undefined || this.#saved === undefined) return
    this.#saving = undefined
    if (!isStored) return []
    this.#node.outbox.observe({ kind: 'locks-saved', ...countsOf(this.#saved) })
    return sessions
  }

  // --- the next start -------------------------------------------------------------------------------

  /** True while the calls of sessions must wait (K3). */
  get holdsCalls(): boolean {
    return this.#restoring !== undefined
  }

  /** Restores one lock. Returns false when there is nothing to do. Call this only in a recovered view without others. */
  restoreNext(now: Instant): boolean {
    if (typeof this.#restoring !== 'object') return false
    const step = this.#restoring.next(now)
    if (step.done === true) this.#restoring = step.value ? undefined : 'stuck'
    return true
  }

  *#restore(saved: Saved): Generator<void, boolean, Instant> {
    const { engine, outbox, keep } = this.#node
    for (const [at, { ticket, locks }] of saved.sessions.entries()) {
      const session = FIRST_RESTORED + at
      const now = yield
      engine.handle({ kind: 'session-opened', session, label: 'before the restart' }, now)
      engine.handle({ kind: 'session-ticket', session, ticket }, now)
      keep(session, this.#keptUntil ?? now + saved.keptMs)
      this.#restored.add(session)
      for (const lock of locks) {
        const later = yield
        if (!engine.restore(session, saved.isStale ? asStale(lock) : lock, later)) return false
      }
    }
    outbox.observe({ kind: 'locks-restored', ...countsOf(saved) })
    return true
  }

  /** A restored session has a new number, which its program does not know. The node finds that number by the ticket. */
  translate(call: SessionCall): SessionCall {
    if (call.kind !== 'continue' || this.#saved?.isStale !== true) return call
    const at = this.#saved.sessions.findIndex(({ ticket }) => ticket === call.ticket)
    return at === -1 ? call : { ...call, session: `${this.#node.self}/${FIRST_RESTORED + at}` }
  }

  /** Call this with each input. Forgets the saved locks when no program can trust them any more. */
  watch(now: Instant): void {
    if (this.#saved?.isStale !== true) return
    this.#keptUntil ??= now + this.#saved.keptMs // K2
    if (now < this.#keptUntil && this.#isAwaited) return
    this.#saved = undefined
    this.#restoring = undefined
    this.#keptUntil = undefined
    this.#write(WRITE_TO_FORGET)
  }

  get #isAwaited(): boolean {
    if (this.holdsCalls) return true
    for (const session of this.#restored) {
      if (this.#node.engine.holds(session)) return true
      this.#restored.delete(session)
    }
    return false
  }

  deadline(): Instant | undefined {
    return this.#keptUntil
  }
}

function countsOf({ sessions, keptMs }: Saved): SavedCounts {
  const locks = sessions.reduce((sum, session) => sum + session.locks.length, 0)
  return { programs: sessions.length, locks, keptMs }
}
