import type { Instant } from '@holdfast/primitives'
import { Schedule } from '@holdfast/primitives/internal'
import type { SessionNumber } from '../model/inputs.ts'

interface PromiseEnd {
  readonly session: SessionNumber
  readonly until: Instant
}

/**
 * The instants until which the programs of sessions may trust their locks, as the node's pongs promised. A program
 * counts from the sending of its ping, so its trust ends before the promise does.
 */
export class Promises {
  readonly #untils = new Map<SessionNumber, Instant>()
  readonly #ends = new Schedule<PromiseEnd>(({ session, until }) => this.until(session) === until)
  /** Sessions whose last promise has ended, so that their programs trust no lock. */
  readonly #over = new Set<SessionNumber>()

  make(session: SessionNumber, until: Instant): void {
    if (until <= (this.until(session) ?? Number.NEGATIVE_INFINITY)) return
    this.#untils.set(session, until)
    this.#ends.add({ session, until }, until)
    this.#over.delete(session)
  }

  until(session: SessionNumber): Instant | undefined {
    return this.#untils.get(session)
  }

  /** True from the end of the session's last promise until the next one. */
  isOver(session: SessionNumber): boolean {
    return this.#over.has(session)
  }

  /** The sessions whose promises have ended since the last call. */
  pass(now: Instant): readonly SessionNumber[] {
    const passed: SessionNumber[] = []
    for (let end = this.#ends.takeDue(now); end !== undefined; end = this.#ends.takeDue(now)) {
      const { session } = end
      passed.push(session)
      this.#untils.delete(session)
      this.#over.add(session)
    }
    return passed
  }

  forget(session: SessionNumber): void {
    this.#untils.delete(session)
    this.#over.delete(session)
  }

  deadline(): Instant | undefined {
    return this.#ends.next()
  }
}
