/** One lock and its unlock, or the baseline's equivalent. */
export type Pair = (lane: number) => Promise<void>

/** Locks the name with this number, awaits the job if there is one, and unlocks. */
export type Use = (key: number, job?: () => unknown) => Promise<void>

/** The size of each system's semaphore. */
export const SLOTS = 100

/** Pairs without I/O run in batches, because one more promise for each would show. */
export const PAIRS_AT_ONCE = 1_000

/** Gives each pair a fresh name. */
export function onNewNames(pair: Pair, from = 0): Pair {
  let number = from
  return () => {
    number += 1
    return pair(number)
  }
}

export interface Throughput {
  readonly pairs: number
  readonly pairsPerSecond: number
}

/**
 * Measures throughput with `inFlight` concurrent loops (lanes). Records nothing per pair, because that would
 * cost as much as the pair.
 */
export async function runLanes(pair: Pair, inFlight: number, forMs: number): Promise<Throughput> {
  const begin = performance.now()
  const end = begin + forMs
  let pairs = 0
  const lane = async (number: number): Promise<void> => {
    while (performance.now() < end) {
      await pair(number)
      pairs += 1
    }
  }
  await Promise.all(Array.from({ length: inFlight }, (_, number) => lane(number)))
  return { pairs, pairsPerSecond: pairs / ((performance.now() - begin) / 1_000) }
}

/** The latency of each pair with one in flight, in ms. */
export async function latencies(pair: Pair, forMs: number): Promise<readonly number[]> {
  const times: number[] = []
  const end = performance.now() + forMs
  for (let from = performance.now(); from < end;) {
    await pair(0)
    const now = performance.now()
    times.push(now - from)
    from = now
  }
  return times
}
