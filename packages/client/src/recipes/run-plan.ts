/**
 * Names a run of a job by its period, its tick or its `atLeastMs`. All three become a range for its marker.
 *
 * Invariant: a marker outlives the time in which a call may still claim its run, by a margin for the clock skew.
 */
// biome-ignore-all lint/style/noRestrictedGlobals: `Date` parses and formats here, and reads no clock.
import { createHash } from 'node:crypto'
import type { Millis } from '@holdfast/primitives'
import { timeOfDay } from '@holdfast/transport/timers'

const HOUR_MS = 3_600_000
/** Every call may wait so long: more than the start of a cluster takes, however short its period is. */
const CLAIM_MS_MIN = 30_000
/** Timers fire a little early. No schedule of whole seconds has a time at this distance from a period's start. */
const EARLY_MS_MAX = 500
/** A tick does not say when the next one comes, and it may name a year. */
const TICK_LIFE_MS = 400 * 24 * HOUR_MS
/** The ranges of ticks that are no times begin far above all times. */
const NAMED_START = 1n << 62n
const ISO_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)$/

/** The planned time of a run, or its name. */
export type Tick = Date | number | string

/** The options that name a run. Exactly one of the first three is given. */
export interface RunName {
  readonly everyMs?: Millis
  readonly tick?: Tick
  readonly atLeastMs?: Millis
  readonly dueAt?: number
}

/** What a marker covers, and the time limits of a call. They count from `dueAt`. */
export interface RunPlan {
  readonly range: { readonly start: bigint; readonly end: bigint }
  /** The series in which the marker is compacted, and its place there. */
  readonly series?: { readonly kind: 'period' | 'tick' | 'name'; readonly at: number }
  /** Until when the call may learn that the job has not run. */
  readonly claimMs: Millis
  /** Until when its marker may be committed. */
  readonly commitMs: Millis
  readonly lifeMs: Millis
  /** By how much the call precedes its period. */
  readonly earlyMs?: Millis
}

/** The plan of a call that was due at that time. */
export function planRun({ everyMs, tick, atLeastMs = 0 }: RunName, dueAt: number): RunPlan {
  // A wall clock that was reset may stand before 1970.
  const at = Math.max(0, Math.floor(dueAt))
  if (everyMs !== undefined) return planPeriod(everyMs, at)
  if (tick !== undefined) return planTick(tick)
  const lifeMs = atLeastMs === 0 ? Infinity : Math.max(atLeastMs, 2 * CLAIM_MS_MIN)
  return { range: rangeOf(at, atLeastMs), claimMs: lifeMs / 2, commitMs: lifeMs, lifeMs }
}

function planPeriod(everyMs: Millis, dueAt: number): RunPlan {
  const start = Math.floor((dueAt + Math.min(everyMs / 10, EARLY_MS_MAX)) / everyMs) * everyMs
  const claimMs = Math.max(start + everyMs - dueAt, CLAIM_MS_MIN)
  return {
    range: rangeOf(start, everyMs),
    series: { kind: 'period', at: start },
    claimMs,
    commitMs: claimMs,
    lifeMs: claimMs + Math.max(everyMs, HOUR_MS),
    earlyMs: start - dueAt,
  }
}

function planTick(tick: Tick): RunPlan {
  const limits = { claimMs: HOUR_MS, commitMs: HOUR_MS, lifeMs: TICK_LIFE_MS }
  const at = timeOfTick(tick)
  if (at >= 0) return { ...limits, range: rangeOf(at, 1), series: { kind: 'tick', at } }
  const text = typeof tick === 'object' ? tick.toISOString() : String(tick)
  const start = NAMED_START + (createHash('sha256').update(text).digest().readBigUInt64BE() >> 2n)
  return { ...limits, range: { start, end: start }, series: { kind: 'name', at: timeOfDay() } }
}

/** The same time is the same tick in any notation and time zone. `NaN` for a name, or the number of a run. */
function timeOfTick(tick: Tick): number {
  if (typeof tick === 'object') return tick.getTime()
  if (typeof tick === 'string') return ISO_TIME.test(tick) ? Date.parse(tick) : Number.NaN
  return tick >= 1e12 && tick < 1e13 ? Math.floor(tick) : Number.NaN
}

function rangeOf(start: number, lengthMs: Millis): RunPlan['range'] {
  const end = Math.min(start + Math.ceil(lengthMs) - 1, Number.MAX_SAFE_INTEGER)
  return { start: BigInt(Math.min(start, Number.MAX_SAFE_INTEGER)), end: BigInt(end) }
}
