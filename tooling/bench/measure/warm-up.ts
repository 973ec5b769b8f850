/**
 * Warms a side up by count. V8 optimizes a function after a number of calls, so after a fixed time a slow
 * machine would measure the compiler.
 */
import type { Round } from './compare.ts'

const STEP_MS = 500
export const FIRST_MS = 10_000

/** With many calls in flight they share turns and frames, whose code therefore needs more pairs. */
export function warmUpPairs(inFlight: number): number {
  return inFlight < 100 ? 40_000 : 200_000
}

/** For a round that returns pairs per second. */
export async function warmRate(rate: Round, pairs: number): Promise<void> {
  for (let done = 0; done < pairs;) done += ((await rate(STEP_MS)) * STEP_MS) / 1_000
}

/** For a round that returns the latency of a pair, in ms. */
export function warmLatency(latency: Round): Promise<void> {
  return warmRate(async (forMs) => 1_000 / (await latency(forMs)), warmUpPairs(1))
}

/** Like `warmRate`, and returns the pairs per second of the first ten seconds. */
export async function warmFromCold(rate: Round, pairs: number): Promise<number> {
  const first = await rate(FIRST_MS)
  await warmRate(rate, pairs - (first * FIRST_MS) / 1_000)
  return first
}
