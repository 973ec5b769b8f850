/**
 * What the markers of a job tell about its runs, and which of them to merge.
 *
 * The marker of one run has the label `period 2027-01-05T00:00:03.120Z ID`, with the time at which the run began, and
 * an owner such as `by billing on host-3`. A merged marker has no such owner, and neither has any of release 0.5.0.
 *
 * Invariant: each marker begins where a run begins, and one of planned times also ends at a run. Of the other times
 * inside a merged marker nothing is known.
 */
// biome-ignore-all lint/style/noRestrictedGlobals: `Date` parses and formats here, and reads no clock.
import { overlaps } from '@holdfast/lock-engine/internal'
import type { LockReport, Program } from '@holdfast/session/internal'
import type { RunPlan, RunRange } from './run-plan.ts'

/** With so many markers, a run merges some. */
const MARKERS_MAX = 8
/** So many runs next to the present one keep their own markers, for callers that are a little late. */
const NEAREST_KEPT = 2
/** So many of the longest gaps stay open: a run that was missed, or the time that a wrong clock has leapt over. */
const GAPS_KEPT = 2
const RUNNER = 'by '
/** An owner has at most 64 characters, and the host matters more than the program. */
const LENGTH_MAX = { owner: 64, program: 24 }

export interface Marker {
  readonly range: RunRange
  /** As in `RunPlan`, or `alias`. */
  readonly kind: string
  /** When its run has begun. Without `runner` it may be the planned time instead. `NaN` if unknown. */
  readonly at: number
  readonly id: string
  /** The program and host of its run. Only a marker of one single run has it. */
  readonly runner?: string | undefined
}

export function labelOf(kind: string, at: number, id: string): string {
  return `${kind} ${new Date(at).toISOString()} ${id}`
}

export function ownerOf({ name, host = 'an unnamed host' }: Program): string {
  const owner = `${RUNNER}${name.slice(0, LENGTH_MAX.program)} on ${host}`
  return owner.slice(0, LENGTH_MAX.owner).toWellFormed()
}

/** The markers among the locks on `JOB/ran`. Earlier releases gave those of `atLeastMs` no label. */
export function markersIn(locks: readonly LockReport[]): readonly Marker[] {
  return locks.flatMap(({ orphan, range, label = 'pause', owner }) => {
    const [kind = '', time = '', id = ''] = label.split(' ')
    const runner = owner?.startsWith(RUNNER) ? owner.slice(RUNNER.length) : undefined
    return orphan && range ? [{ range, kind, at: Date.parse(time), id, runner }] : []
  })
}

/** Judges a run by the markers that overlap its range. */
export function verdictOn(
  plan: Pick<RunPlan, 'kind' | 'range'>,
  markers: readonly Marker[],
): 'begun' | 'open' | 'unknown' {
  if (markers.some((marker) => showsRun(marker, plan))) return 'begun'
  // What remains of single periods and ticks is of another schedule, and has run at another time.
  const isOfOtherRun = ({ runner, kind }: Marker): boolean =>
    runner !== undefined && kind !== 'pause'
  return markers.every(isOfOtherRun) ? 'open' : 'unknown'
}

/** A job runs once in a period, whichever schedule has run it there. */
function showsRun(marker: Marker, { kind, range }: Pick<RunPlan, 'kind' | 'range'>): boolean {
  if (kind === 'pause' && marker.kind === 'pause') return true
  const times = [marker.range.start]
  if (marker.kind === 'tick') times.push(marker.range.end)
  if (marker.runner !== undefined && marker.at >= 0) times.push(BigInt(marker.at))
  // A pause reaches as far back as forward.
  const from = kind === 'pause' ? 2n * range.start - range.end : range.start
  return times.some((time) => from <= time && time <= range.end)
}

/** The groups of markers that one marker each should replace. None of them spans the planned run, which may not begin. */
export function groupsToMerge(
  { kind, range }: RunPlan,
  markers: readonly Marker[],
): readonly (readonly Marker[])[] {
  const series = markers.filter((one) => one.kind === kind && !overlaps(one.range, range))
  if (series.length < MARKERS_MAX) return []
  const distanceOf = (one: Marker): number => Math.abs(Number(one.range.start - range.start))
  const others = series
    .toSorted((a, b) => distanceOf(a) - distanceOf(b))
    .slice(NEAREST_KEPT)
    .toSorted((a, b) => Number(a.range.start - b.range.start))
  const gaps = others.slice(1).map(({ range: { start: end } }, before) => {
    const start = (others[before] as Marker).range.end
    const hasRun = start < range.start && range.end < end
    return { at: before + 1, length: hasRun ? Number.MAX_VALUE : Number(end - start) }
  })
  const cuts = gaps
    .toSorted((a, b) => b.length - a.length || b.at - a.at)
    .slice(0, GAPS_KEPT)
    .map(({ at }) => at)
    .toSorted((a, b) => a - b)
  const groups = [0, ...cuts].map((from, index) => others.slice(from, cuts[index]))
  return groups.filter((group) => group.length > 1)
}

export function spanOf(markers: readonly Marker[]): RunRange {
  const start = Math.min(...markers.map(({ range }) => Number(range.start)))
  const end = Math.max(...markers.map(({ range }) => Number(range.end)))
  return { start: BigInt(start), end: BigInt(end) }
}
