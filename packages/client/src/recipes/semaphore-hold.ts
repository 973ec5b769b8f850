/** Ties a caller's permits to its slots, so that the program sees one lock. */
import { queueMicrotask } from '@holdfast/transport/timers'
import { startHoldLimit } from '../lock/hold-limit.ts'
import { joinLocks } from '../lock/joint-lock.ts'
import type { Lock } from '../lock/lock.ts'
import type { LockRecord } from '../lock/lock-record.ts'
import { NamedLockspace } from '../lockspace/lockspace.ts'
import type { Admission } from './semaphore-entry.ts'
import { releaseAll, type Slots } from './semaphore-slots.ts'

/**
 * Gives all back if a slot was lost while the call waited for its other requests. The caller then starts again.
 * The loss of a permit is harmless, because the limit does not rest on it.
 */
export function handOut(
  { lockspace }: Slots,
  { locks, permits }: Admission,
  maxHoldMs?: number,
): Lock | undefined {
  if (!locks.every(({ held }) => held)) {
    releaseAll([...locks, ...permits])
    return undefined
  }
  let returning: Promise<unknown> | undefined
  const returnPermits = () => (returning ??= Promise.allSettled(permits.map((one) => one.unlock())))
  for (const slot of locks) {
    const liftLimit = startHoldLimit(slot, maxHoldMs)
    // The record of an older copy of this package keeps only the last callback.
    recordOf(slot).onEnd(() => {
      liftLimit()
      if (returning === undefined) queueMicrotask(returnPermits)
    })
  }
  const lock = joinLocks(locks)
  for (const permit of permits) {
    NamedLockspace.contextOf(lockspace)?.manager.drain.ignored.add(permit.handle)
    permit.onBlocking((wanted) => lock.held && recordOf(lock).heardBlocking(wanted))
  }
  return permits.length === 0 ? lock : returningWith(lock, returnPermits)
}

/** Both unlocks travel together, which saves the next caller a round trip. A conversion may free the slot, too. */
function returningWith(lock: Lock, returnPermits: () => Promise<unknown>): Lock {
  const { unlock, convert } = lock
  lock.unlock = (options) =>
    Promise.all([unlock.call(lock, options), returnPermits()]).then(() => undefined)
  lock.convert = (mode, options) =>
    convert.call(lock, mode, options).finally(() => {
      // The record of an older copy of this package has no `notices`.
      recordOf(lock).notices?.holdUntil(returnPermits())
      return returnPermits()
    })
  return lock
}

function recordOf({ handle }: Lock): LockRecord {
  return handle as LockRecord
}
