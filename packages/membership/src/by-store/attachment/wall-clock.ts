/** Dates items by the wall clock, so that they age while no member runs. */
import type { Instant, Millis } from '@holdfast/primitives'
import type { AttachedItem } from '../../model/attachment.ts'
import type { DatedItem } from '../../model/table.ts'

/** Stored dates that are off by more than this are written again. */
export const SKEW_MAX_MS: Millis = 1_000

/**
 * The wall clock was read, in whole ms, at some time between a request and its answer. Writers use the upper bound
 * and readers the lower one, so that a stall of either never shortens a TTL.
 */
export class WallClock {
  /** The bounds of the wall clock minus the monotonic clock. */
  #offset: { readonly min: number; readonly max: number } | undefined
  /** The upper bound as of the last step. */
  #anchor: number | undefined

  /** Returns true if the clock has been set, or has drifted far. */
  note(timeOfDay: number, sentAt: Instant, now: Instant): boolean {
    const [min, max] = [timeOfDay - now, timeOfDay + 1 - sentAt]
    this.#offset = { min, max }
    this.#anchor ??= max
    const hasStepped = this.#anchor < min - SKEW_MAX_MS || this.#anchor > max + SKEW_MAX_MS
    if (hasStepped) this.#anchor = max
    return hasStepped
  }

  dateOf(instant: Instant): number | undefined {
    return this.#offset && Math.max(0, Math.ceil(this.#offset.max + instant))
  }

  /** The item with the TTL that is left. `notBefore`: a date that has passed, even if this clock is behind. */
  aged({ id, text, forMs, mayReappear, at }: DatedItem, now: Instant, notBefore = 0): AttachedItem {
    const today = Math.max(notBefore, this.#offset ? Math.floor(this.#offset.min + now) : 0)
    const ageMs = Math.max(0, today - (at ?? today))
    return { id, text, mayReappear, forMs: Math.max(0, forMs - ageMs) }
  }
}
