/** Waits until a lock would survive the crash of its node: see `Lock.backUp`. */
import type { Millis } from '@holdfast/primitives'
import { isShape } from '@holdfast/primitives/internal'
import { waitByTimer } from '@holdfast/transport/internal'
import { assertOptions, isTimeLeft } from '../base/check-options.ts'
import type { LockRecord } from './lock-record.ts'

/** How long a program waits in `lock.backUp()`. */
export interface BackUpOptions {
  /** In ms. The client keeps trying in the background after that. Default 1,000. */
  readonly timeoutMs?: number
}

export const BACK_UP_MS: Millis = 1_000

const isBackUpOptions = isShape<BackUpOptions>({}, { timeoutMs: isTimeLeft })

export async function backUp(lock: LockRecord, options: BackUpOptions): Promise<boolean> {
  assertOptions(isBackUpOptions, options, '`backUp`')
  lock.assertHeld()
  const late = Promise.withResolvers<false>()
  const stop = waitByTimer(options.timeoutMs ?? BACK_UP_MS, () => late.resolve(false))
  const isSafe = await Promise.race([lock.home.backUp(), late.promise]).finally(stop)
  lock.assertHeld()
  return isSafe
}
