/**
 * The part of the session lease that the agent has passed on to its program.
 *
 * Invariant: every deadline written to the program counts until it expires, or until the program acknowledges
 * a later `recall`. Writing a correction is not enough: a program may read a long deadline, stall before the
 * line that shortens it or reports a loss, and then act on the old deadline.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { AgentLine } from '../lines/types.ts'

/**
 * Agent and program share a host, so a time daemon slews both clocks alike. Beyond that, each may drift by 1
 * %.
 */
const DRIFT_FACTOR = 0.99 / 1.01
/** Unsolicited extensions are sent only within this time of a ping, so a frozen program gets no more time. */
const AWAKE_MS: Millis = 1_000
/** A program that holds a lock may stay silent for this long, or through its base lease, plus its `mayBlockMs`. */
const SILENCE_MS: Millis = 3_000
/** How far a deadline may lag behind a long lease. A program may stall right after its first grant. */
const LAG_MS: Millis = 1_500
const NEVER: Instant = Number.NEGATIVE_INFINITY

export class Sublease {
  /** When the session lease expires. */
  trustedUntil: Instant = NEVER
  /** When it would expire without the session timeout's extension. */
  baseUntil: Instant = NEVER
  mayBlockMs: Millis = 0
  /** The deadline of the last pong is no later than this, by the agent's clock. */
  until: Instant = NEVER
  /** Until when the program may rely on an earlier pong whose deadline was later than the last one's. */
  staleUntil: Instant = NEVER
  /** Until when the program may rely on a lock that the session has given up. */
  doubtUntil: Instant = NEVER
  readonly #write: (line: AgentLine) => void
  /**
   * The last ping. The program read its clock before `at`, so a duration counted from `sent` ends no later
   * than one from `at`.
   */
  #ping: { readonly sent: number; readonly at: Instant } | undefined
  /** `baseUntil` at the last pong. */
  #grantedBaseUntil: Instant = NEVER
  #recalls = 0
  /** The id of the recall sent after the last line that shortened the deadline or reported a loss. */
  #awaited: number | undefined

  constructor(write: (line: AgentLine) => void) {
    this.#write = write
  }

  onPing(sent: number, holds: boolean, now: Instant): void {
    this.#ping = { sent, at: now }
    this.#sendPong(holds)
  }

  /** When a holder that sends no further line counts as hung. Never before its deadline. */
  silentAt(since: Instant, mayBlockMs: Millis = this.mayBlockMs): Instant {
    return Math.max(this.#grantedBaseUntil, since + SILENCE_MS) + mayBlockMs
  }

  /** The latest deadline for a pong. It includes the extension only as far as the program may stay silent. */
  get #availableUntil(): Instant {
    const allowedUntil = (this.#ping?.at ?? NEVER) + SILENCE_MS + this.mayBlockMs
    return Math.min(this.trustedUntil, Math.max(this.baseUntil, allowedUntil))
  }

  /** Shortens a deadline that the session lease no longer covers, and extends one that is running low. */
  review(holds: boolean, now: Instant): void {
    const isAwake = now - (this.#ping?.at ?? NEVER) <= AWAKE_MS
    const availableMs = this.#availableUntil - now
    const isLow =
      availableMs > 0 && this.until - now < Math.max(availableMs / 2, availableMs - LAG_MS)
    if (this.until > this.trustedUntil || (isAwake && isLow)) this.#sendPong(holds)
  }

  #sendPong(holds: boolean): void {
    if (this.#ping === undefined) return
    const { sent, at } = this.#ping
    if (holds && this.until > this.#availableUntil) {
      this.staleUntil = Math.max(this.staleUntil, this.until)
      this.#awaited = undefined
    }
    this.until = this.#availableUntil
    this.#grantedBaseUntil = this.baseUntil
    const trustMs = Math.max(0, Math.floor((this.until - at) * DRIFT_FACTOR))
    this.#write({ kind: 'pong', sent, trustMs })
  }

  /** Call this for each line that reports a lost lock. */
  onLoss(): void {
    this.doubtUntil = Math.max(this.doubtUntil, this.staleUntil, this.until)
    this.#awaited = undefined
  }

  /** Asks the program to acknowledge all lines so far. */
  recall(): void {
    if (this.#awaited !== undefined) return
    this.#recalls += 1
    this.#awaited = this.#recalls
    this.#write({ kind: 'recall', recall: this.#recalls })
  }

  onHeard(recall: number): void {
    if (recall === this.#awaited) this.clearOutstanding()
  }

  /** Call when the program has acknowledged all lines so far, or no longer relies on any lock. */
  clearOutstanding(): void {
    this.staleUntil = NEVER
    this.doubtUntil = NEVER
  }
}
