/** Keeps the locks of a session that has ended, for as long as its program may still trust them. */
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionNumber } from '../model/inputs.ts'

interface Ending {
  readonly until: Instant
  /** True when the program may live on after the end of its connection. */
  readonly outlives: boolean
}

/** The sessions that have ended, until `takeDue` returns them. */
export class Endings {
  readonly #trusted = new Map<SessionNumber, Ending>()
  #nextAt: Instant = Number.POSITIVE_INFINITY
  /** Sessions whose locks no program trusts any more. */
  #due: SessionNumber[] = []

  /** `until`: when the program stops trusting the locks, if it does not hear of the end. */
  add(session: SessionNumber, until: Instant, outlives: boolean): void {
    this.#trusted.set(session, { until, outlives })
    this.#nextAt = Math.min(this.#nextAt, until)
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

  /** The connection has ended. The locks are due at once if the program ended with it. */
  gone(session: SessionNumber): void {
    if (this.#trusted.get(session)?.outlives === false) this.confirm(session)
  }

  /** The program does not trust the remaining locks of the session any more. */
  confirm(session: SessionNumber): void {
    if (this.#trusted.delete(session)) this.#due.push(session)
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
