/**
 * The trust that the agent has lent to its program. The program may stand still at any line. So the agent counts each deadline
 * that it has written until that has passed, or until the program has answered a later `recall`.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { AgentLine } from '../lines/words.ts'

/** Agent and program share a machine, so a time daemon slews both alike. Beyond that, each clock may be 1 % off. */
const CLOCK_SHARE = 0.99 / 1.01
/** The agent lends unasked only so soon after a ping. So a frozen program gets no more time. */
const AWAKE_MS: Millis = 1_000
const NEVER: Instant = Number.NEGATIVE_INFINITY

export class Loan {
  /** Until when the session is trusted. */
  trustedUntil: Instant = NEVER
  /** The deadline of the last pong is no later than this, by the agent's clock. */
  until: Instant = NEVER
  /** Until when the program may trust its locks by an earlier pong, which was longer than the last one. */
  staleUntil: Instant = NEVER
  /** Until when the program may trust a lock that the session has given up. */
  doubtUntil: Instant = NEVER
  readonly #write: (line: AgentLine) => void
  /** The program has read its clock before the agent read the ping, so a time from `at` ends no later for it. */
  #ping: { readonly sent: number; readonly at: Instant } | undefined
  #recalls = 0
  /** The recall that follows all lines which have taken something back. */
  #awaited: number | undefined

  constructor(write: (line: AgentLine) => void) {
    this.#write = write
  }

  onPing(sent: number, holds: boolean, now: Instant): void {
    this.#ping = { sent, at: now }
    this.#lend(holds)
  }

  /** Corrects a deadline that the session covers no more, and extends one that runs low. */
  review(holds: boolean, now: Instant): void {
    const isAwake = now - (this.#ping?.at ?? NEVER) <= AWAKE_MS
    const isLow = this.trustedUntil > now && this.until - now < (this.trustedUntil - now) / 2
    if (this.until > this.trustedUntil || (isAwake && isLow)) this.#lend(holds)
  }

  #lend(holds: boolean): void {
    if (this.#ping === undefined) return
    const { sent, at } = this.#ping
    if (holds && this.until > this.trustedUntil) {
      this.staleUntil = Math.max(this.staleUntil, this.until)
      this.#awaited = undefined
    }
    this.until = this.trustedUntil
    const trustMs = Math.max(0, Math.floor((this.until - at) * CLOCK_SHARE))
    this.#write({ kind: 'pong', sent, trustMs })
  }

  /** Call this with each line that tells of a lost lock. */
  onLoss(): void {
    this.doubtUntil = Math.max(this.doubtUntil, this.staleUntil, this.until)
    this.#awaited = undefined
  }

  /** Asks the program to say that it has handled all lines so far. */
  recall(): void {
    if (this.#awaited !== undefined) return
    this.#recalls += 1
    this.#awaited = this.#recalls
    this.#write({ kind: 'recall', recall: this.#recalls })
  }

  onHeard(recall: number): void {
    if (recall === this.#awaited) this.forgive()
  }

  /** The program has handled all lines so far, or trusts no lock any more. */
  forgive(): void {
    this.staleUntil = NEVER
    this.doubtUntil = NEVER
  }
}
