import type { Instant } from '@holdfast/primitives'
import { invariant, Schedule } from '@holdfast/primitives/internal'
import type { SessionNumber } from '../model/inputs.ts'

interface LeaseExpiry {
  readonly session: SessionNumber
  readonly until: Instant
}

/**
 * Tracks the expiry of the session leases granted in pongs. A client counts from when it sent the ping, so
 * its lease expires there first.
 *
 * Invariant: a recorded expiry never moves backwards. If a shorter lease replaced a longer one and its pong
 * were lost, the node would free locks that the client still relies on.
 */
export class SessionLeases {
  readonly #expiries = new Map<SessionNumber, Instant>()
  readonly #ends = new Schedule<LeaseExpiry>(({ session, until }) => this.until(session) === until)
  /** Sessions whose last lease has expired. */
  readonly #over = new Set<SessionNumber>()

  make(session: SessionNumber, until: Instant): void {
    if (until <= (this.until(session) ?? Number.NEGATIVE_INFINITY)) return
    this.#expiries.set(session, until)
    this.#ends.add({ session, until }, until)
    this.#over.delete(session)
  }

  until(session: SessionNumber): Instant | undefined {
    return this.#expiries.get(session)
  }

  /** True from the expiry of the session's lease until the next one is granted. */
  isOver(session: SessionNumber): boolean {
    return this.#over.has(session)
  }

  /** The sessions whose leases have expired since the last call. */
  pass(now: Instant): readonly SessionNumber[] {
    const passed: SessionNumber[] = []
    for (let end = this.#ends.takeDue(now); end !== undefined; end = this.#ends.takeDue(now)) {
      const { session } = end
      invariant((this.until(session) ?? now) <= now, 'a lease ends only after its last renewal')
      passed.push(session)
      this.#expiries.delete(session)
      this.#over.add(session)
    }
    return passed
  }

  forget(session: SessionNumber): void {
    this.#expiries.delete(session)
    this.#over.delete(session)
  }

  deadline(): Instant | undefined {
    return this.#ends.next()
  }
}
