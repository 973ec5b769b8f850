import type { SessionOutput } from '@holdfast/session'
import { Violation } from './checker.ts'

const NAME = 'client-session'

/** The state of a session when its client hears an event. */
export interface Standing {
  readonly hasEnded: boolean
  readonly isTrusted: boolean
}

/**
 * Checks what a client hears of one session. Each call ends once. The client is granted no lock that it may not
 * trust. When the session ends, the client hears of its lost locks before it hears that the session has ended.
 */
export class HeardOfSession {
  /** The locks that the client has, by the events it got. */
  readonly held = new Set<number>()
  readonly #client: string
  readonly #settled = new Set<number>()

  constructor(client: string) {
    this.#client = client
  }

  hear(output: SessionOutput, { hasEnded, isTrusted }: Standing): void {
    switch (output.kind) {
      case 'completed': {
        const { call, lock, outcome } = output.completion
        this.#settle(call)
        if ((outcome === 'lost' || outcome === 'unknown') && hasEnded) this.#hearOfEnd()
        if (outcome !== 'granted') break
        if (!isTrusted) {
          throw new Violation(NAME, `${this.#client} was granted lock ${lock}, and cannot trust it`)
        }
        this.held.add(lock)
        break
      }
      case 'answered':
        this.#settle(output.asked.call.call)
        if (output.answer === undefined && hasEnded) this.#hearOfEnd()
        break
      case 'unlocked':
      case 'lost':
        this.held.delete(output.lock)
        break
      case 'ended':
        this.#hearOfEnd()
        break
    }
  }

  #settle(call: number): void {
    if (this.#settled.has(call)) {
      throw new Violation(NAME, `${this.#client} heard twice of the end of call ${call}`)
    }
    this.#settled.add(call)
  }

  #hearOfEnd(): void {
    const [lock] = this.held
    if (lock === undefined) return
    throw new Violation(
      NAME,
      `${this.#client} heard of the end of its session before it heard that lock ${lock} is lost`,
    )
  }
}
