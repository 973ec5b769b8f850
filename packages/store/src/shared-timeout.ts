/** How long calls get the same signal, in ms. */
const SHARED_MS = 50

/**
 * Returns a function like `AbortSignal.timeout`, whose signals may abort up to `SHARED_MS` later. Frequent calls
 * share one, because it cannot be cancelled, and costs about as much as sending a query.
 */
export function sharedTimeouts(): (ms: number) => AbortSignal {
  let last: { readonly ms: number; readonly untilS: number; readonly signal: AbortSignal }
  return (ms) => {
    const nowS = process.uptime()
    if (last?.ms !== ms || nowS > last.untilS || last.signal.aborted)
      last = { ms, untilS: nowS + SHARED_MS / 1_000, signal: AbortSignal.timeout(ms + SHARED_MS) }
    return last.signal
  }
}
