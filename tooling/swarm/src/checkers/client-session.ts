import type { SessionOutput } from '@holdfast/session'
import { Violation } from './checker.ts'

const NAME = 'client-session'

/** The state of a session when its client receives an event. */
export interface SessionStatus {
  readonly hasEnded: boolean
  readonly isTrusted: boolean
}

/**
 * Checks the events that a client receives for one session. Each call completes once. No grant is delivered
 * without a valid lease. When the session ends, its lost locks are reported before the end itself.
 */
export class ClientSessionChecker {
  /** The locks that the client holds, according to the events it has received. */
  readonly held = new Set<number>()
  readonly #client: string
  readonly #settled = new Set<number>()

  constructor(client: string) {
    this.#client = client
  }

  hear(output: SessionOutput, { hasEnded, isTrusted }: SessionStatus): void {
    switch (output.kind) {
      case 'completed': {
        const { call, lock, outcome } = output.completion
        this.#settle(call)
        if ((outcome === 'lost' || outcome === 'unknown') && hasEnded) this.#assertNoLockHeld()
        if (outcome !== 'granted') break
        if (!isTrusted) {
          throw new Violation(NAME, `${this.#client} was granted lock ${lock}, and cannot trust it`)
        }
        this.held.add(lock)
        break
      }
      case 'answered':
        this.#settle(output.asked.call.call)
        if (output.answer === undefined && hasEnded) this.#assertNoLockHeld()
        break
      case 'unlocked':
      case 'lost':
        this.held.delete(output.lock)
        break
      case 'ended':
        this.#assertNoLockHeld()
        break
    }
  }

  #settle(call: number): void {
    if (this.#settled.has(call)) {
      throw new Violation(NAME, `${this.#client} heard twice of the end of call ${call}`)
    }
    this.#settled.add(call)
  }

  #assertNoLockHeld(): void {
    const [lock] = this.held
    if (lock === undefined) return
    throw new Violation(
      NAME,
      `${this.#client} heard of the end of its session before it heard that lock ${lock} is lost`,
    )
  }
}
