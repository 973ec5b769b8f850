/** Which locks can have a backup. `master/backups.ts` says what a backup is. */
import { givesUp, leastMode } from '../model/conversion.ts'
import { flag, has } from '../model/flags.ts'
import { canWriteValue } from '../model/lock-mode.ts'
import type { HeldLock } from './lock.ts'

/** True for a lock that is certain to have its mode and range: it has no pending call, or waits in a queue for more. */
export function canHaveBackup(lock: HeldLock): boolean {
  const { granted: mode, range, owner, pending, cancel, unlock } = lock
  if (mode === undefined || cancel !== undefined || unlock !== undefined) return false
  if (pending === undefined) return true
  if (pending.order === undefined || has(pending.flags, flag.demote)) return false
  // A new master gives such a writer a new token, and its backup would keep the old one.
  const isShared = canWriteValue(mode) && (range !== undefined || owner !== undefined)
  if (isShared && has(pending.flags, flag.useValue | flag.invalidate)) return false
  return !givesUp({ mode, range }, { mode: leastMode(pending), range: pending.range })
}

/** The last attempt before the pending call, if there is one. A backup gets the mode that the lock has after that attempt. */
export function lastSettledAttempt({ attemptCount, pending }: HeldLock): number {
  return pending?.firstAttempt === undefined ? attemptCount : pending.firstAttempt - 1
}
