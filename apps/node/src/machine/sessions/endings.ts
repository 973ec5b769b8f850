/**
 * Keeps the locks of a session that has ended, for as long as its program may still trust them. The session desk frees the
 * locks when `takeDue` returns the session.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionNumber } from '../inputs.ts'

/** How long the locks of a session may take to reach the session that continues it. */
export const MOVE_MS_MAX: Millis = 60_000

/** A session that has ended, while its program may still trust its locks. */
interface Ending {
  until: Instant
  /** True when the program may live on after the end of its connection, and continue the session elsewhere. */
  readonly outlives: boolean
  /** True when another session has all the locks that the program wants. */
  isTaken?: boolean
}

/** The sessions that have ended and whose locks the lock engine has not freed yet. */
export class Endings {
  readonly #trusted = new Map<SessionNumber, Ending>()
  #nextAt: Instant = Number.POSITIVE_INFINITY
  /** Sessions whose locks no program trusts any more. */
  #due: SessionNumber[] = []
  /** Sessions whose locks are moving to another session while the connection lasts, and since when. */
  readonly #moving = new Map<SessionNumber, Instant>()
  readonly #onMoved: (session: SessionNumber) => void

  /** `onMoved`: a session whose locks were moving needs its connection no more. */
  constructor(onMoved: (session: SessionNumber) => void) {
    this.#onMoved = onMoved
  }

  get isAnyMoving(): boolean {
    return this.#moving.size > 0
  }

  beginMove(session: SessionNumber, now: Instant): void {
    this.#moving.set(session, now)
  }

  /** Answers no more pings. The locks stay for as long as was promised. */
  endMoves(): void {
    for (const session of this.#moving.keys()) this.#onMoved(session)
    this.#moving.clear()
  }

  /** Keeps the locks of a moving session for so long. Returns false for any other session. */
  prolong(session: SessionNumber, forMs: Millis, now: Instant): boolean {
    const [ending, since] = [this.#trusted.get(session), this.#moving.get(session)]
    if (ending === undefined || since === undefined || now - since > MOVE_MS_MAX) return false
    ending.until = Math.max(ending.until, now + forMs)
    return true
  }

  /**
   * Adds a session. `trustedUntil` is the instant at which its program stops trusting the locks, if it does not
   * hear of the end.
   */
  add(session: SessionNumber, trustedUntil: Instant, outlives: boolean): void {
    this.#trusted.set(session, { until: trustedUntil, outlives })
    this.#nextAt = Math.min(this.#nextAt, trustedUntil)
  }

  /** The caller frees the locks of this session by itself. */
  forget(session: SessionNumber): void {
    this.#trusted.delete(session)
    this.#due = this.#due.filter((one) => one !== session)
  }

  shorten(sessions: readonly SessionNumber[], byMs: Millis): void {
    for (const session of sessions) {
      const ending = this.#trusted.get(session)
      if (ending !== undefined) this.add(session, ending.until - byMs, ending.outlives)
    }
  }

  /** The connection has ended. The locks are due at once if the program ended with it, or has moved them all. */
  gone(session: SessionNumber): void {
    this.#moving.delete(session)
    const { outlives, isTaken } = this.#trusted.get(session) ?? {}
    if (outlives === false || isTaken === true) this.confirm(session)
  }

  /**
   * Another session has all locks of this one. The program may block before it has read that, and then still needs the promises
   * of this node. So the move lasts until the program ends the connection.
   */
  taken(session: SessionNumber): void {
    const ending = this.#trusted.get(session)
    if (ending !== undefined && this.#moving.has(session)) ending.isTaken = true
    else this.confirm(session)
  }

  /** The program has sent `close`. Locks that move stay for their next session. */
  closed(session: SessionNumber): void {
    if (!this.#moving.has(session) || this.#trusted.get(session)?.isTaken) this.confirm(session)
  }

  /** The program does not trust the remaining locks of the session any more. */
  confirm(session: SessionNumber): void {
    if (this.#trusted.delete(session)) this.#due.push(session)
    if (this.#moving.delete(session)) this.#onMoved(session)
  }

  /** Marks the sessions as due whose programs no longer trust their locks. */
  pass(now: Instant): void {
    if (now < this.#nextAt) return
    this.#nextAt = Number.POSITIVE_INFINITY
    for (const [session, { until }] of this.#trusted) {
      if (until <= now) this.confirm(session)
      else this.#nextAt = Math.min(this.#nextAt, until)
    }
  }

  takeDue(): readonly SessionNumber[] {
    const due = this.#due
    if (due.length > 0) this.#due = []
    return due
  }

  get size(): number {
    return this.#due.length + this.#trusted.size
  }

  /** The instant at which the next session is due by time alone. */
  deadline(): Instant | undefined {
    return this.#trusted.size === 0 ? undefined : this.#nextAt
  }
}
