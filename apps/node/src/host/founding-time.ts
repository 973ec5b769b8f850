import { timeOfDay } from '@holdfast/transport/timers'

/** The unit of the result: an eighth of a second. */
const unitMs = 125
/** The first of January 2026. No cluster is older. */
const beginning = 1_767_225_600_000
const largest = 2 ** 34

let latest = 0

/**
 * The number at which the fencing tokens of a new cluster begin. It is above those of all earlier clusters,
 * even when no disk remembers them. A cluster makes less than one view in each unit of time, so its tokens
 * never pass the clock. Tests may found clusters faster than that in one program. Counting keeps their numbers
 * apart.
 */
export function foundingTime(wall: number = timeOfDay()): number {
  const elapsed = Math.floor((wall - beginning) / unitMs)
  latest = Math.max(latest + 1, Math.min(elapsed, largest - 1))
  return latest
}
