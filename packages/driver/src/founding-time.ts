import { timeOfDay } from '@holdfast/transport/timers'

/** The unit of the result: an eighth of a second. */
const UNIT_MS = 125
/** No cluster is older. */
const START_OF_2026_MS = 1_767_225_600_000
const RESULT_LIMIT = 2 ** 34

let latest = 0

/**
 * The number at which the fencing tokens of a new cluster begin. It is above those of all earlier clusters,
 * even when no disk remembers them. A cluster makes less than one view in each unit of time, so its tokens
 * never pass the clock. Each call gives a higher number than the last, because tests found several clusters
 * within one unit.
 */
export function foundingTime(wall: number = timeOfDay()): number {
  const elapsed = Math.floor((wall - START_OF_2026_MS) / UNIT_MS)
  latest = Math.max(latest + 1, Math.min(elapsed, RESULT_LIMIT - 1))
  return latest
}
