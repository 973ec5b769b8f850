/**
 * A point on one process's monotonic clock, in milliseconds. Fractions are allowed. Never compare instants of
 * two processes: only durations may be sent.
 */
export type Instant = number

/** A duration in milliseconds. */
export type Millis = number

/** The earliest of the instants that are set; `undefined` when none is. */
export function earliestOf(...instants: readonly (Instant | undefined)[]): Instant | undefined {
  let earliest: Instant | undefined
  for (const at of instants) {
    if (earliest === undefined || (at !== undefined && at < earliest)) earliest = at
  }
  return earliest
}
