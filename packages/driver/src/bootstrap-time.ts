import { timeOfDay } from '@holdfast/transport/timers'

/** The unit of the result: an eighth of a second. */
const UNIT_MS = 125
/** No cluster is older. */
const START_OF_2026_MS = 1_767_225_600_000
const RESULT_LIMIT = 2 ** 34

let latest = 0

/**
 * The bootstrap time of a new cluster, which seeds its fencing tokens.
 *
 * Invariant: they start above those of all earlier clusters, even when no disk remembers them. Otherwise a
 * database that has seen an old token would reject every new holder. This relies on the wall clock, and on a
 * cluster deciding less than one view per time unit, so that its tokens never overtake the clock.
 *
 * Each call returns a higher number than the last, because tests bootstrap several clusters within one unit.
 */
export function foundingTime(wall: number = timeOfDay()): number {
  const elapsed = Math.floor((wall - START_OF_2026_MS) / UNIT_MS)
  latest = Math.max(latest + 1, Math.min(elapsed, RESULT_LIMIT - 1))
  return latest
}
