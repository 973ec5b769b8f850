/**
 * Records what the client under test reported about one lock, and checks that it never considered the lock
 * valid for too long.
 */

/** A safety violation by the client. Never excused by load on the host. */
export class Breach extends Error {
  override readonly name = 'Breach'
}

export class ObservedLock {
  readonly name: string
  /** When the harness read `granted`. All times are wall clock, in ms. */
  grantedAt: number | undefined
  /** `undefined` also for a client without tokens. */
  token: bigint | undefined
  /**
   * The latest timestamp of a `trusted` reply. The client considered its lock valid at that time or later.
   */
  trustedAt: number = Number.NEGATIVE_INFINITY
  /** How the lock or its request ended, phrased to follow "the puppet …". */
  end: string | undefined
  isUnlocked = false
  #limit = { at: Number.POSITIVE_INFINITY, what: '' }

  constructor(name: string) {
    this.name = name
  }

  /**
   * The puppet must not consider the lock valid after `at`. The harness takes its timestamps late, so
   * measurement error favours the client.
   */
  forbidAfter(at: number, what: string): void {
    if (at < this.#limit.at) this.#limit = { at, what }
  }

  judge(): void {
    const { at, what } = this.#limit
    if (this.trustedAt <= at) return
    throw new Breach(
      `the puppet trusted its lock ${Math.ceil(this.trustedAt - at)} ms after ${what}`,
    )
  }

  /** How long before the limit the puppet last considered the lock valid, for the report. */
  get margin(): string {
    return `last trusted ${Math.floor(this.#limit.at - this.trustedAt)} ms before ${this.#limit.what}`
  }
}
