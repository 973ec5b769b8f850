/** What `holdfast why` says about the last run of a job. Its marker tells when it began, and where. */
import type { Cluster, LockReport } from '@holdfast/client'
import { markerName, markersIn } from '@holdfast/client/internal'
import { kindOf } from '@holdfast/console/internal'
import { visible } from '@holdfast/session/internal'
import { releaseCommand } from '../../io/format-lock.ts'
import { formatMillis } from '../../io/table.ts'
import { findLocks } from '../queries/find-locks.ts'
import { addressOf, isMarker } from '../queries/named-lock.ts'
import type { Explanation, Step } from './why-text.ts'

/** A run that seems to have begun later than this from now was timed by a wrong clock, in ms. */
const SKEW_MS = 60_000

export interface LastRun {
  /** As `Date.now()` counts on the machine of the run. */
  readonly at: number
  /** Its program and host. Absent for a run of release 0.5.0, whose `at` may be the planned time. */
  readonly by?: string
  /** How many markers are from after the present time. */
  readonly ahead: number
}

/** For the lock of a job, or one of its markers. */
export async function findLastRun(
  cluster: Cluster,
  lock?: LockReport,
): Promise<LastRun | undefined> {
  if (lock === undefined || kindOf(lock) !== 'runOnce') return undefined
  const address = addressOf(lock.resource)
  const resource = isMarker(lock) ? address : { ...address, name: markerName(address.name) }
  const runs = markersIn(await findLocks(cluster, { resource }))
    .map(({ at, range, runner }) => ({ at: at || Number(range.start), by: runner }))
    .sort((a, b) => a.at - b.at)
  const past = runs.filter(({ at }) => at < Date.now() + SKEW_MS)
  const last = past.at(-1) ?? runs.at(-1)
  const ahead = runs.length - past.length
  return last && { at: last.at, ...(last.by !== undefined && { by: last.by }), ahead }
}

export function withLastRun(
  known: Explanation,
  steps: readonly Step[],
  run: LastRun | undefined,
): Explanation {
  const lock = steps.at(-1)?.holder
  if (run === undefined || lock === undefined) return known
  const { at, by, ahead } = run
  const ago = at <= Date.now() ? `, ${formatMillis(Date.now() - at)} ago` : ''
  const where = by === undefined ? '. Its marker does not say where' : `, in ${visible(by)}`
  const sentences = [
    // The range and the label of a marker tell people nothing.
    ...(steps.length === 1 && isMarker(lock) ? [] : known.sentences),
    `The job last ran at ${new Date(at).toISOString()}${ago}${where}.`,
    'It has left a runOnce marker, so it is not repeated, even if it has failed.',
    ...(ahead > 0 ? ['Some markers lie in the future, so a clock is or was wrong.'] : []),
  ]
  const { advice = `To repeat a failed run: ${releaseCommand(lock.resource)}` } = known
  return { sentences, advice }
}
