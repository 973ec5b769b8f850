/**
 * A point on one process's monotonic clock, in milliseconds. Fractions are allowed. Never compare instants of
 * two processes: only durations may be sent.
 */
export type Instant = number

/** A duration in milliseconds. */
export type Millis = number

/** The earliest of the instants that are set; `undefined` when none is. */
export function earliestOf(...instants: readonly (Instant | undefined)[]): Instant | undefined {
  return instants.reduce(earlierOf, undefined)
}

function earlierOf(a: Instant | undefined, b: Instant | undefined): Instant | undefined {
  return a === undefined || (b !== undefined && b < a) ? b : a
}
