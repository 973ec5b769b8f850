import { setTimeout as delay } from 'node:timers/promises'

/** Far longer than anything on the stage takes, because the machine may be busy. */
const TIMEOUT_MS = 120_000
const POLL_INTERVAL_MS = 50

/** Polls until `ask` returns a value. Errors are retried, because the node may just have died. */
export async function until<Answer>(
  what: string,
  ask: () => Promise<Answer | undefined>,
  signal: AbortSignal,
): Promise<Answer> {
  const end = performance.now() + TIMEOUT_MS
  let cause: unknown
  while (performance.now() < end) {
    signal.throwIfAborted()
    try {
      const answer = await ask()
      if (answer !== undefined) return answer
    } catch (error) {
      cause = error
    }
    await delay(POLL_INTERVAL_MS)
  }
  throw new Error(`${what} did not happen within ${TIMEOUT_MS / 1_000} s`, { cause })
}
