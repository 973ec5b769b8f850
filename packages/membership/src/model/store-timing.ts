import type { Millis } from '@holdfast/primitives'
import { DURATION_MAX } from './timing.ts'
/** The durations for agreement through a store, in milliseconds. */
export interface StoreTiming {
  /**
   * How long members continue without a successful write to the store, while all hear each other. It is also
   * the wait after all of them have crashed. Default 60,000.
   */
  readonly outageMs: Millis
  /**
   * The outage time while a member is silent, and of a single-node cluster. It is also the wait after a majority has
   * crashed. Default 10,000, or `outageMs` if that is shorter.
   */
  readonly aloneMs: Millis
}

/** Fills in the default durations. */
export function storeTimingOf(given: Partial<StoreTiming>): StoreTiming {
  const { outageMs = 60_000, aloneMs = Math.min(10_000, outageMs) } = given
  return { outageMs, aloneMs }
}

/** The interval between keepalive writes. */
export function keepaliveMs({ aloneMs }: StoreTiming): Millis {
  return Math.min(2_000, aloneMs / 5)
}

/** How long a request to a healthy store takes at most, and so the shortest timeout. */
export function requestMs(timing: StoreTiming): Millis {
  return 1.5 * keepaliveMs(timing)
}

/** Validation errors for these durations; empty when they are valid. */
export function checkStoreTiming({ outageMs, aloneMs }: StoreTiming): string[] {
  if (!(outageMs > 0 && outageMs <= DURATION_MAX)) {
    return [`outageMs must be above 0 and at most ${DURATION_MAX}, not ${outageMs}`]
  }
  if (aloneMs > 0 && aloneMs <= outageMs) return []
  return [`aloneMs must be above 0 and at most outageMs (${outageMs}), not ${aloneMs}`]
}
