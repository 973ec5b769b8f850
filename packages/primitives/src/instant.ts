/**
 * A point on the monotonic clock of one process, in milliseconds. Fractions are allowed. Never compare instants
 * of two processes: only lengths may be sent.
 */
export type Instant = number

/** A length of time in milliseconds. */
export type Millis = number

/** The earliest of the instants that are set; `undefined` when none is. */
export function earliestOf(...instants: readonly (Instant | undefined)[]): Instant | undefined {
  return instants.reduce(earlierOf, undefined)
}

function earlierOf(a: Instant | undefined, b: Instant | undefined): Instant | undefined {
  return a === undefined || (b !== undefined && b < a) ? b : a
}
