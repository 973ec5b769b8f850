/**
 * Histograms of lock wait and hold times per mode, measured at the master. `add` is on the fast path, so it
 * allocates nothing.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { type LockMode, lockModes, rankOf } from '../model/lock-mode.ts'

/** The clock has fractions of a millisecond, but messages have none. */
export function wholeMs(now: Instant, since: Instant): Millis {
  return Math.floor(Math.max(0, now - since))
}

/** The upper bounds of the histogram buckets, ms. One more bucket takes longer times. */
export const timeBoundsMs: readonly number[] = [
  1, 10, 100, 1_000, 10_000, 60_000, 600_000, 3_600_000,
]

/** The times of the locks in one mode. */
export interface TimesInMode {
  readonly mode: LockMode
  /** The number of locks in each bucket. */
  readonly counts: readonly number[]
  readonly sumMs: number
}

/** A histogram of durations for each mode. */
export class TimeCounts {
  readonly #counts = lockModes.map(() => [...timeBoundsMs, 0].map(() => 0))
  readonly #sums = lockModes.map(() => 0)

  /** Counts one time, in ms. */
  add(mode: LockMode, ms: number): void {
    const rank = rankOf(mode)
    let at = 0
    while (at < timeBoundsMs.length && ms > (timeBoundsMs[at] ?? 0)) at += 1
    const counts = this.#counts[rank]
    if (counts !== undefined) counts[at] = (counts[at] ?? 0) + 1
    this.#sums[rank] = (this.#sums[rank] ?? 0) + ms
  }

  /** The counts of all modes, from the weakest to the strongest. */
  read(): readonly TimesInMode[] {
    return lockModes.map((mode) => {
      const rank = rankOf(mode)
      return { mode, counts: [...(this.#counts[rank] ?? [])], sumMs: this.#sums[rank] ?? 0 }
    })
  }
}

/** The counts of one node since its start. */
export interface LockTimes {
  readonly waited: TimeCounts
  /** The times from the grant to the unlock or the next conversion. */
  readonly held: TimeCounts
}

export function createLockTimes(): LockTimes {
  return { waited: new TimeCounts(), held: new TimeCounts() }
}
