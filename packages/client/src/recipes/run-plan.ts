/**
 * Names a run of a job by its period, its tick or its `atLeastMs`. All three become a range for its marker.
 *
 * Invariant: a marker outlives the time in which a call may still claim its run, by a margin for the clock skew.
 */
import { createHash } from 'node:crypto'
import type { Millis } from '@holdfast/primitives'
import { type Tick, timeOfTick, wasName } from './run-tick.ts'

const HOUR_MS = 3_600_000
/** Every call may wait so long: more than the start of a cluster takes, however short its period is. */
const CLAIM_MS_MIN = 30_000
/** Timers fire a little early. No schedule of whole seconds has a time at this distance from a period's start. */
const EARLY_MS_MAX = 500
/** A tick does not say when the next one comes, and it may name a year. */
const TICK_LIMITS = { claimMs: HOUR_MS, commitMs: HOUR_MS, lifeMs: 400 * 24 * HOUR_MS }
/** The ranges of ticks that are no times lie far above all times. */
export const NAMES: RunRange = { start: 1n << 62n, end: (1n << 63n) - 1n }

/** The options that name a run. Exactly one of the first three is given. */
export interface RunName {
  readonly everyMs?: Millis
  readonly tick?: Tick
  readonly atLeastMs?: Millis
  readonly dueAt?: number
}

/** A span of time as `Date.now()` counts, or the digest of a name. It includes both ends. */
export interface RunRange {
  readonly start: bigint
  readonly end: bigint
}

/** What a marker covers, and the time limits of a call. They count from `dueAt`. */
export interface RunPlan {
  /** A `tick` is a planned time, and a `pause` that of `atLeastMs`. Markers store these words. */
  readonly kind: 'period' | 'tick' | 'name' | 'pause'
  readonly range: RunRange
  /** Where release 0.5.0 has the marker of this planned time, if it takes its spelling for a name. */
  readonly alias?: RunRange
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
  const range = rangeOf(at, atLeastMs)
  return { kind: 'pause', range, claimMs: lifeMs / 2, commitMs: lifeMs, lifeMs }
}

function planPeriod(everyMs: Millis, dueAt: number): RunPlan {
  const start = Math.floor((dueAt + Math.min(everyMs / 10, EARLY_MS_MAX)) / everyMs) * everyMs
  const claimMs = Math.max(start + everyMs - dueAt, CLAIM_MS_MIN)
  return {
    kind: 'period',
    range: rangeOf(start, everyMs),
    claimMs,
    commitMs: claimMs,
    lifeMs: claimMs + Math.max(everyMs, HOUR_MS),
    earlyMs: start - dueAt,
  }
}

function planTick(tick: Tick): RunPlan {
  const at = timeOfTick(tick)
  if (!(at >= 0)) return { ...TICK_LIMITS, kind: 'name', range: rangeOfName(tick) }
  const alias = wasName(tick) && { alias: rangeOfName(tick) }
  return { ...TICK_LIMITS, kind: 'tick', range: rangeOf(at, 1), ...alias }
}

function rangeOfName(tick: Tick): RunRange {
  const text = typeof tick === 'object' ? tick.toISOString() : String(tick)
  const start = NAMES.start + (createHash('sha256').update(text).digest().readBigUInt64BE() >> 2n)
  return { start, end: start }
}

function rangeOf(start: number, lengthMs: Millis): RunRange {
  const end = Math.min(start + Math.ceil(lengthMs) - 1, Number.MAX_SAFE_INTEGER)
  return { start: BigInt(Math.min(start, Number.MAX_SAFE_INTEGER)), end: BigInt(end) }
}
