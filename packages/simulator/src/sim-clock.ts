import type { Instant, Millis } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'

/**
 * The monotonic clock of one host: `offset + rate * virtual time`. Hosts differ in both values, which exposes
 * code that uses another host's timestamp.
 */
export interface SimClock {
  /** What this clock shows at that virtual time. */
  local(virtual: Instant): Instant
  /** The virtual time at which this clock shows `local`. */
  virtual(local: Instant): Instant
  /** Accounts for a suspend of the host, during which the clock stopped for this much virtual time. */
  stoodStill(length: Millis): void
}

/** Creates a clock. A `rate` above 1 makes it fast. */
export function createSimClock(options: { rate: number; offsetMs: Millis }): SimClock {
  invariant(options.rate > 0, 'a clock runs forwards')
  const { rate } = options
  let offset = options.offsetMs
  return {
    local: (virtual) => offset + rate * virtual,
    virtual: (local) => (local - offset) / rate,
    stoodStill(length) {
      invariant(length >= 0, 'a clock stalls for a non-negative time')
      offset -= rate * length
    },
  }
}
