/** What a puppet has said of one lock, and the judge of that. */

/** The client has broken a rule of safety. No busy machine excuses that. */
export class Breach extends Error {
  override readonly name = 'Breach'
}

export class Holding {
  readonly name: string
  /** When the kit read `granted`. All times are those of the day, in ms. */
  grantedAt: number | undefined
  /** `undefined` also for a client without tokens. */
  token: bigint | undefined
  /** The latest time of a `trusted`. The client trusted its lock at that time or later. */
  trustedAt: number = Number.NEGATIVE_INFINITY
  /** How the lock or its request has ended, as in "the puppet …". */
  end: string | undefined
  isUnlocked = false
  #limit = { at: Number.POSITIVE_INFINITY, what: '' }

  constructor(name: string) {
    this.name = name
  }

  /** The puppet must not trust the lock after that time. The kit notes times late, so an error favours the client. */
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

  /** How early the puppet has stopped, for the report. */
  get margin(): string {
    return `last trusted ${Math.floor(this.#limit.at - this.trustedAt)} ms before ${this.#limit.what}`
  }
}
