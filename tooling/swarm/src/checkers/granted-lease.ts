import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionEvent } from '@holdfast/session'

const NEVER: Instant = Number.NEGATIVE_INFINITY

/** The latest expiry that a client may derive from the events of one connection. */
export class GrantedLease {
  readonly #expiryOf: (sent: Instant, forMs: Millis) => Instant
  #base = NEVER
  #offer = NEVER
  #extension = NEVER
  #kept = NEVER

  constructor(expiryOf: (sent: Instant, forMs: Millis) => Instant) {
    this.#expiryOf = expiryOf
  }

  get until(): Instant {
    return Math.max(this.#base, this.#extension, this.#kept)
  }

  get offeredUntil(): Instant {
    return this.#offer
  }

  /** False while an offer is unconfirmed, and after a pong without one. */
  isRegistered = false

  /** An offer counts only once its route is registered (T2). */
  onEvent(event: SessionEvent, now: Instant): void {
    if ('keptMs' in event) this.#base = Math.max(this.#base, now + event.keptMs)
    if (event.kind === 'registered') this.#extension = this.#offer
    this.isRegistered ||= event.kind === 'registered'
    if (event.kind !== 'pong') return
    this.isRegistered = event.extendedMs !== undefined
    const { sent, authorityMs, extendedMs, offeredMs = extendedMs ?? NEVER } = event
    this.#base = Math.max(this.#base, this.#expiryOf(sent, authorityMs))
    this.#offer = Math.max(this.#offer, this.#expiryOf(sent, offeredMs))
    if (extendedMs !== undefined) this.#extension = this.#offer
  }

  /** A failover keeps the last lease as far as its `confirm` has named it (C2). */
  keep(last: GrantedLease, until: Instant): void {
    this.#kept = Math.min(last.until, until)
  }
}
