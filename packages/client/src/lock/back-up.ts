/** Waits until a lock would survive the crash of its node: see `Lock.backUp`. */

import type { Millis } from '@holdfast/primitives'
import { isShape } from '@holdfast/primitives/internal'
import { waitByTimer } from '@holdfast/transport/internal'
import { performance } from '@holdfast/transport/timers'
import { checkedOptions, isTimeLeft } from '../base/check-options.ts'
import { warnOfFallback } from '../base/fallback-warning.ts'
import { abortable, type WaitOptions } from '../base/waiting.ts'
import type { LockRecord } from './lock-record.ts'

/** How long a program waits in `lock.backUp()`. */
export interface BackUpOptions {
  /** In ms. The client keeps trying in the background after that. Default 1,000. */
  readonly timeoutMs?: number
}

/** The part of `Lock` that this file uses. */
interface Granted {
  backUp(options: BackUpOptions): Promise<boolean>
  assertHeld(): void
  release(): void
}

const BACK_UP_MS: Millis = 1_000

const isBackUpOptions = isShape<BackUpOptions>({}, { timeoutMs: isTimeLeft })

export async function backUp(lock: LockRecord, given: BackUpOptions): Promise<boolean> {
  const options = checkedOptions(isBackUpOptions, given, '`backUp`')
  lock.assertHeld()
  const late = Promise.withResolvers<false>()
  const stop = waitByTimer(options.timeoutMs ?? BACK_UP_MS, () => late.resolve(false))
  const isSafe = await Promise.race([lock.home.backUp(), late.promise]).finally(stop)
  lock.assertHeld()
  return isSafe
}

/**
 * Call this when a call begins. The returned function waits for `lock.backUp()`, for at most a second and
 * subject to that call's timeout and signal. It never rejects, but warns if `backUpFirst` has promised a backup.
 */
export function backupWait(
  { signal, timeoutMs = Infinity }: WaitOptions,
  isPromised = true,
): (lock: Granted) => Promise<unknown> {
  const endsAt = performance.now() + timeoutMs
  return (lock) => {
    const leftMs = Math.min(BACK_UP_MS, endsAt - performance.now())
    return abortable(lock.backUp({ timeoutMs: leftMs }), signal).then(
      (isSafe) => isPromised && !isSafe && warnOfFallback('backUp'),
      () => undefined,
    )
  }
}

/**
 * The option `backUpFirst`: hands a lock to its program only after that wait. Rejects with `LockLostError`. After an
 * abort a new lock is given back, but not an adopted one, whose unlock would end the orphan.
 */
export async function withBackup<Lock extends Granted>(
  granting: Promise<Lock>,
  limits: WaitOptions,
  isNew: boolean,
): Promise<Lock> {
  const wait = backupWait(limits)
  const lock = await granting
  await wait(lock)
  lock.assertHeld()
  if (!isNew || limits.signal?.aborted !== true) return lock
  lock.release()
  throw limits.signal.reason
}
