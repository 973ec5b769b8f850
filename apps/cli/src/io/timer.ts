/** Timers of any duration. Those of Node.js are limited to 24.8 days. */
import { createSystemClock } from '@holdfast/driver'

/** Calls `callback` after `ms`, unless the returned function is called before. */
export const after: (ms: number, callback: () => void) => () => void = createSystemClock().after

/** Resolves after `ms`. Rejects with the reason of the signal when that aborts first. */
export function delay(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      stop()
      reject(signal?.reason)
    }
    const stop = after(ms, () => {
      signal?.removeEventListener('abort', abort)
      resolve()
    })
    if (signal?.aborted) abort()
    else signal?.addEventListener('abort', abort, { once: true })
  })
}
