/** Shows a wait in the local queue of a cache to the deadlock detector, which sees only calls at the cluster. */
import { delay } from '@holdfast/transport/timers'
import { LockDeadlockError } from '../base/errors.ts'
import { eitherSignal } from '../base/waiting.ts'
import type { Lock } from '../lock/lock.ts'

const FIRST_PAUSE_MS = 250

/** Requests a lock for which the caller must wait as long as in the local queue. */
type Request = (signal: AbortSignal, waitedMs: number) => Promise<Lock>

/** Waits with `wait`. If that takes long, the caller also awaits a request, and fails if that is in a deadlock. */
export async function waitVisibly<Grant>(
  wait: (signal: AbortSignal) => Promise<Grant>,
  signal: AbortSignal,
  request: Request,
): Promise<Grant> {
  const over = new AbortController()
  const waiting = wait(eitherSignal(signal, over.signal))
  try {
    return await Promise.race([waiting, untilDeadlock(request, over.signal)])
  } catch (error) {
    over.abort(error)
    // The wait may have succeeded in the same turn.
    return await waiting
  } finally {
    over.abort()
  }
}

async function untilDeadlock(request: Request, signal: AbortSignal): Promise<never> {
  for (let ms = FIRST_PAUSE_MS; ; ms *= 2) {
    await delay(ms, undefined, { signal })
    try {
      const lock = await request(signal, 2 * ms - FIRST_PAUSE_MS)
      lock.release()
    } catch (error) {
      if (LockDeadlockError.is(error)) throw error
    }
  }
}
