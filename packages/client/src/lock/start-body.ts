/**
 * Starts the callback (body) that a program runs under locks.
 *
 * Invariant: nothing runs between the check of the leases and the body. A check at the grant would not do: grants
 * arrive together, and each body may block the event loop before the next one starts.
 */
import type { Lock } from './lock.ts'
import { LockRecord } from './lock-record.ts'

/** Fails like `assertHeld`, unless all locks are held. */
export function startBody<Result>(
  locks: readonly Lock[],
  body: () => Result | PromiseLike<Result>,
): Result | PromiseLike<Result> {
  for (const lock of locks) {
    // After a long loop of calls, a check would end a session whose renewals are only unread (C8).
    const reading = lock.handle instanceof LockRecord && lock.handle.home.untilPongsRead()
    if (reading) return reading.then(() => startBody(locks, body))
    lock.assertHeld()
  }
  return body()
}
