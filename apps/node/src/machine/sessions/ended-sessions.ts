/**
 * Retains the locks of ended sessions while their leases may still be valid. `lifetimes.ts` states the
 * invariant.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionNumber } from '../model/inputs.ts'

/** The sessions that have ended, until `takeDue` returns them. */
export class EndedSessions {
  readonly #leased = new Map<SessionNumber, Instant>()
  #nextAt: Instant = Number.POSITIVE_INFINITY
  /** Sessions whose leases have expired or been given up. */
  #due: SessionNumber[] = []

  /** `until`: when the lease expires if the client never learns that the session ended. */
  add(session: SessionNumber, until: Instant): void {
    this.#leased.set(session, until)
    this.#nextAt = Math.min(this.#nextAt, until)
  }

  /** The caller frees the locks of this session by itself. */
  forget(session: SessionNumber): void {
    this.#leased.delete(session)
    this.#due = this.#due.filter((one) => one !== session)
  }

  shorten(sessions: readonly SessionNumber[], byMs: Millis): void {
    for (const session of sessions) {
      const until = this.#leased.get(session)
      if (until !== undefined) this.add(session, until - byMs)
    }
  }

  /** The client no longer relies on the session's remaining locks. */
  confirm(session: SessionNumber): void {
    if (this.#leased.delete(session)) this.#due.push(session)
  }

  /** Marks sessions with expired leases as due. */
  pass(now: Instant): void {
    if (now < this.#nextAt) return
    this.#nextAt = Number.POSITIVE_INFINITY
    for (const [session, until] of this.#leased) {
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
    return this.#due.length + this.#leased.size
  }

  /** When the next lease expires. */
  deadline(): Instant | undefined {
    return this.#leased.size === 0 ? undefined : this.#nextAt
  }
}
