import { setTimeout as delay } from 'node:timers/promises'
import type { Random } from '@holdfast/primitives/internal'

/** Takes a lock on a new name, and gives the function that unlocks it. */
export type Acquire = () => Promise<() => Promise<unknown>>

/** The arrival times of a Poisson process, in ms. */
export function drawArrivals(random: Random, perSecond: number, forMs: number): readonly number[] {
  const count = Math.ceil((perSecond * forMs) / 1_000)
  const times = Array.from({ length: count }, () => random.below(Math.ceil(forMs * 1_000)) / 1_000)
  return times.sort((a, b) => a - b)
}

/**
 * Starts each call on schedule, however many still wait, and returns the ms until each grant. They count from
 * the scheduled arrival, so a stall shows in every call that it delays (no coordinated omission).
 */
export async function openLoop(
  acquire: Acquire,
  arrivals: readonly number[],
): Promise<readonly number[]> {
  const since = performance.now()
  const elapsed = (): number => performance.now() - since
  const call = async (at: number): Promise<number> => {
    const unlock = await acquire()
    const ms = elapsed() - at
    await unlock()
    return ms
  }
  const calls: Promise<number>[] = []
  for (const at of arrivals) {
    while (elapsed() < at) await delay(Math.max(1, at - elapsed()))
    const started = call(at)
    // `Promise.all` reports the failure.
    started.catch(() => undefined)
    calls.push(started)
  }
  return await Promise.all(calls)
}
