import { setTimeout as delay } from 'node:timers/promises'

/** Far longer than anything on the stage takes, because the machine may be busy. */
const PATIENCE_MS = 120_000
const ASK_EVERY_MS = 50

/** Polls until `ask` returns a value. Errors are retried, because the node may just have died. */
export async function until<Answer>(
  what: string,
  ask: () => Promise<Answer | undefined>,
  signal: AbortSignal,
): Promise<Answer> {
  const end = performance.now() + PATIENCE_MS
  let cause: unknown
  while (performance.now() < end) {
    signal.throwIfAborted()
    try {
      const answer = await ask()
      if (answer !== undefined) return answer
    } catch (error) {
      cause = error
    }
    await delay(ASK_EVERY_MS)
  }
  throw new Error(`${what} did not happen within ${PATIENCE_MS / 1_000} s`, { cause })
}
