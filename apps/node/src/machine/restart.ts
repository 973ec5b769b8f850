/**
 * Lets the locks of programs survive the orderly restart of a node that is alone. No other node could take them over.
 *
 *     the start that stops   the time to drain ends ──► the lock layer stands still, and the node saves the locks
 *                            the record is on the disk ──► `closed` with `keptMs`: the programs trust their locks on
 *     the next start         its view is recovered ──► it grants the saved locks again, to sessions that have ended
 *                            the programs continue these sessions, or `keptMs` ends ──► the record forgets the locks
 *
 * Invariants:
 * - K1: The node promises `keptMs` only when the record on the disk has each lock that the session has heard of.
 * - K2: The next start counts `keptMs` from its own beginning, which is later than each ping that was answered.
 * - K3: The next start takes no call before it has restored all locks, or `keptMs` has ended.
 * - K4: The node saves only as the only member and voter. It exchanges no packets while its record has saved locks.
 *   So no other node can get a lease meanwhile.
 * - K5: A start may die after it has served. So its records mark the saved values as stale, and they come back not valid.
 */
import {
  isSavedSession,
  type LockEngine,
  type SavedSession,
  savedLocksMax,
  withoutValidValue,
} from '@holdfast/lock-engine'
import { ORDERED_PROMISE_MAX } from '@holdfast/membership'
import { hasShape, type Instant, isFlag, isListOf, isUint, type Millis } from '@holdfast/primitives'
import type { SessionCall } from '@holdfast/session'
import type { SessionNumber } from './inputs.ts'
import type { Outbox } from './outbox.ts'
import type { SavedCounts } from './outputs.ts'
import type { KnownSession } from './sessions.ts'

/** The field `saved` of the node's record. */
interface Saved {
  readonly keptMs: Millis
  readonly sessions: readonly SavedSession[]
  readonly isStale?: boolean
}

const isSaved = hasShape<Saved>(
  { keptMs: isUint(ORDERED_PROMISE_MAX), sessions: isListOf(isSavedSession, savedLocksMax) },
  { isStale: isFlag },
)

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
  /** What each record has besides. */
  #saved: Saved | undefined
  /** In the start that stops: the sessions that wait for the disk. */
  #saving: readonly SessionNumber[] | undefined
  /** In the next start: the steps that are left. `stuck`: some lock cannot be restored, so all calls wait. */
  #restoring: Generator<void, boolean, Instant> | 'stuck' | undefined
  readonly #restored = new Set<SessionNumber>()
  #keptUntil: Instant | undefined

  constructor(node: RestartContext, record: unknown) {
    const { membership, saved } = partsOf(record)
    this.#node = node
    this.#record = membership
    if (saved === undefined) return
    // Another release may have made the promise, so this one waits for as long as any promise lasts.
    const known = isSaved(saved) ? (saved as Saved) : { keptMs: ORDERED_PROMISE_MAX, sessions: [] }
    this.#saved = { ...known, isStale: true } // K5
    this.#restoring = known.sessions.length === 0 ? 'stuck' : this.#restore(known)
  }

  /** True while the node must not exchange packets (K4). */
  get isSecluded(): boolean {
    return this.#saved !== undefined
  }

  /** The record to write for one of the membership. */
  recordFor(membership: unknown): unknown {
    this.#record = membership
    return this.#saved === undefined
      ? membership
      : { ...(membership as object), saved: this.#saved }
  }

  #write(write: number): void {
    const record = this.recordFor(this.#record)
    const promise = write === WRITE_TO_SAVE ? { keptMs: this.#saved?.keptMs ?? 0 } : {}
    this.#node.outbox.put({ kind: 'store', write, record, ...promise })
  }

  /** True for the number of a write that the membership has not ordered. */
  isOwn(write: number): boolean {
    return write <= WRITE_TO_SAVE
  }

  // --- the start that stops -----------------------------------------------------------------------

  /** True while the lock layer must stand still (K1). */
  get isSaving(): boolean {
    return this.#saving !== undefined
  }

  /** True when the programs have the promise. The engine frees their locks then, so no session may be trusted. */
  get hasSaved(): boolean {
    return this.#saved !== undefined && this.#saved.isStale !== true && !this.isSaving
  }

  /** Begins to save the locks of these sessions. Returns false when there is none to save. */
  save(open: Iterable<KnownSession>, keptMs: Millis): boolean {
    const connected = [...open].filter(({ isEmbedded }) => !isEmbedded)
    const sessions = this.#node.engine.save(connected.map(({ session }) => session))
    if (sessions.size === 0) return false
    this.#saved = { keptMs, sessions: [...sessions.values()] }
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
      keep(session, this.#keptUntil ?? now)
      this.#restored.add(session)
      for (const lock of locks) {
        const later = yield
        if (!engine.restore(session, saved.isStale ? withoutValidValue(lock) : lock, later))
          return false
      }
    }
    outbox.observe({ kind: 'locks-restored', ...countsOf(saved) })
    return true
  }

  /** A program names its former session by the number of the last start. The ticket tells the present one. */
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
