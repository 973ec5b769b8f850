import type { Millis } from '@holdfast/primitives'
import { LENGTH_MAX } from './timing.ts'
/** The lengths of agreement by a store, in milliseconds. */
export interface StoreTiming {
  /**
   * How long the members go on without a write to the store. It is also the wait after a crash of more than half of
   * them. Default 60,000.
   */
  readonly outageMs: Millis
  /** The same for a view with one member. Default 10,000, or `outageMs` if that is shorter. */
  readonly aloneMs: Millis
}

/** The given lengths, and the defaults for the others. */
export function storeTimingOf(given: Partial<StoreTiming>): StoreTiming {
  const { outageMs = 60_000, aloneMs = Math.min(10_000, outageMs) } = given
  return { outageMs, aloneMs }
}

/** The time between two writes of a cluster in which nothing changes. */
export function beatMs({ aloneMs }: StoreTiming): Millis {
  return Math.min(2_000, aloneMs / 5)
}

/** After this time without an answer, the outcome of a request to the store is unknown. */
export function requestMs(timing: StoreTiming): Millis {
  return 1.5 * beatMs(timing)
}

/** Sentences on the mistakes in these lengths; empty when they may be used. */
export function checkStoreTiming({ outageMs, aloneMs }: StoreTiming): string[] {
  if (!(outageMs > 0 && outageMs <= LENGTH_MAX)) {
    return [`outageMs must be above 0 and at most ${LENGTH_MAX}, not ${outageMs}`]
  }
  if (aloneMs > 0 && aloneMs <= outageMs) return []
  return [`aloneMs must be above 0 and at most outageMs (${outageMs}), not ${aloneMs}`]
}
