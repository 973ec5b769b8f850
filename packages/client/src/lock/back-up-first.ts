/**
 * The option `backUpFirst`: a call that grants a lock completes only after `lock.backUp()`. So from the
 * moment the program gets the lock, it survives the crash of a single-node cluster.
 */
import { performance } from '@holdfast/transport/timers'
import { abortable } from '../base/abortable.ts'
import { BACK_UP_MS, type BackUpOptions } from './back-up.ts'
import type { ConvertOptions } from './granted-lock-options.ts'

type Limits = Pick<ConvertOptions, 'signal' | 'timeoutMs'>

/** The part of `Lock` that this file uses. */
interface Granted {
  backUp(options: BackUpOptions): Promise<boolean>
  assertHeld(): void
  release(): void
}

/**
 * Call this when a call begins. The returned function waits for `lock.backUp()`, for at most a second and
 * subject to that call's timeout and signal. It never rejects.
 */
export function backupWait({
  signal,
  timeoutMs = Infinity,
}: Limits): (lock: Granted) => Promise<unknown> {
  const endsAt = performance.now() + timeoutMs
  return (lock) => {
    const leftMs = Math.min(BACK_UP_MS, endsAt - performance.now())
    return abortable(lock.backUp({ timeoutMs: leftMs }), signal).catch(() => undefined)
  }
}

/** Hands a lock to its program after that wait, also after an abort: an unlock would end an adopted orphan. Rejects with `LockLostError`. */
export async function withBackup<Lock extends Granted>(
  granting: Promise<Lock>,
  limits: Limits,
): Promise<Lock> {
  const wait = backupWait(limits)
  const lock = await granting
  await wait(lock)
  lock.assertHeld()
  return lock
}

/** The same for a new lock. After an abort the client gives it back, and the call rejects with the signal's reason. */
export async function newWithBackup<Lock extends Granted>(
  granting: Promise<Lock>,
  limits: Limits,
): Promise<Lock> {
  const lock = await withBackup(granting, limits)
  if (limits.signal?.aborted !== true) return lock
  lock.release()
  throw limits.signal.reason
}
