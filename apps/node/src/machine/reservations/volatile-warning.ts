import type { Instant, Millis } from '@holdfast/primitives'

/** A backlog may hover around the store's capacity. */
const INTERVAL_MS: Millis = 600_000

/** Warns once for each period with volatile reservations, and at most once in the interval. */
export class VolatileWarning {
  #hasWarned = false
  #quietUntil: Instant = Number.NEGATIVE_INFINITY

  isDue(volatile: number, now: Instant): boolean {
    if (volatile === 0) this.#hasWarned = false
    if (volatile === 0 || this.#hasWarned || now < this.#quietUntil) return false
    this.#hasWarned = true
    this.#quietUntil = now + INTERVAL_MS
    return true
  }
}
