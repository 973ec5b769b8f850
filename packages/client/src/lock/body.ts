/** The callback (body) that a program runs under locks. */

import { withCallerStack } from '../base/caller-stack.ts'
import { copyOfLoss, LockLostError } from '../base/errors.ts'
import type { Lock } from './lock.ts'
import { LockRecord } from './lock-record.ts'

/**
 * Starts the callback (body) that a program runs under locks.
 *
 * Invariant: nothing runs between the check of the leases and the body. A check at the grant would not do: grants
 * arrive together, and each body may block the event loop before the next one starts.
 */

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

/** The lock's loss, by the clock. A lock that the program has unlocked is not lost. */
export function lossOf(granted: Lock): LockLostError | undefined {
  try {
    granted.assertHeld()
  } catch (error) {
    if (LockLostError.is(error)) return error
  }
  return undefined
}

/** A body may unlock the lock itself, but must not succeed after the lock was lost. The error then carries its result. */
export function resultUnlessLost<Result>(result: Result, lock: Lock): Result {
  const lost = lossOf(lock)
  if (lost === undefined) return result
  // Invariant: each call has its own error. Several bodies may share a lock, and so its loss.
  const own = copyOfLoss(lost, { hasResult: true })
  // Loggers print enumerable properties, and a result may be large or secret.
  Object.defineProperty(own, 'result', { value: result, configurable: true })
  throw withCallerStack(own)
}

/** Turns an abort error from the callback (body) that ran under a lost lock into its `LockLostError`. */

/** The names of errors for an aborted call: that of Node.js and the web, and that of axios. */
const ABORTED: readonly unknown[] = ['AbortError', 'CanceledError']

/**
 * The error to pass on for a function that ran under these locks. A library that got `lock.signal` reports the loss as an
 * abort, with or without its reason. Any other error is the program's own, and stays.
 */
export function errorOfBody(error: unknown, locks: readonly Lock[]): unknown {
  // That result is of an inner callback. This one has not finished.
  if (LockLostError.is(error) && error.hasResult) return copyOfLoss(error, { cause: error })
  if (LockLostError.is(error) && locks.some(({ signal }) => signal.reason === error))
    return withCallerStack(error)
  if (!ABORTED.includes((error as Partial<Error> | undefined)?.name)) return error
  const reasons = locks.map(({ signal }) => signal.reason)
  return withCallerStack(reasons.find(LockLostError.is)) ?? error
}
