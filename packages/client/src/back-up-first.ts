/**
 * The option `backUpFirst`: a program that blocks its event loop cannot get a backup meanwhile, so `acquire` waits for
 * the backup.
 */
import { performance } from '@holdfast/transport/timers'
import { abortable } from './abortable.ts'
import { BACK_UP_MS } from './back-up.ts'
import type { Lock } from './lock.ts'
import type { AcquireOptions } from './request-options.ts'

/**
 * Hands a lock to its program when it has its backup, or when the time for that is over. Rejects with the signal's
 * reason, and with `LockLostError` when the lock is lost meanwhile.
 */
export async function withBackup(
  granting: Promise<Lock>,
  { signal, timeoutMs = Number.POSITIVE_INFINITY }: AcquireOptions,
): Promise<Lock> {
  const endsAt = performance.now() + timeoutMs
  const lock = await granting
  const backingUp = lock.backUp({ timeoutMs: Math.min(BACK_UP_MS, endsAt - performance.now()) })
  try {
    await abortable(backingUp, signal)
    return lock
  } catch (error) {
    lock.release()
    throw error
  }
}
