/** The option `maxHoldMs`: takes a lock from a task that has held it for too long. */
import { valueMove } from '@holdfast/lock-engine/internal'
import type { Millis } from '@holdfast/primitives'
import { type Check, visible, worded } from '@holdfast/primitives/internal'
import { textOfResource } from '../base/errors.ts'
import { timeoutClock } from '../base/waiting.ts'
import type { Lock } from './lock.ts'
import type { LockRecord } from './lock-record.ts'

/** The node may still refuse an unlock that is under way, so the limit is checked again. */
const RECHECK_MS: Millis = 100
/** How long work may take to obey its signal: the longest session lease. */
const LEASE_MS: Millis = 10_000
const HUNG = `work outlasts its maxHoldMs.
It has ignored its signal for a whole lease, so its lock is released under it.
Pass the lock's signal to the work, and unlock when that has ended.`
/** The connections that have had the warning. */
const warned = new WeakSet<object>()
const INVALIDATE = { invalidate: true }
const BELOW = { subtree: 'below' } as const
const WHOLE = { subtree: 'with' } as const

export const isHoldLimit: Check<Millis> = worded(
  'a number of ms above 0',
  (value) => typeof value === 'number' && value > 0,
)

export function assertHoldLimit(maxHoldMs: Millis, persistent: boolean | undefined): void {
  if (!isHoldLimit(maxHoldMs)) throw new TypeError('maxHoldMs must be a number of ms above 0')
  if (persistent === true)
    throw new TypeError('maxHoldMs does not go with persistent, which keeps unfinished work locked')
}

/** Starts the time now, and returns the lock. */
export function limitHold(lock: Lock, maxHoldMs?: Millis): Lock {
  startHoldLimit(lock, maxHoldMs)
  return lock
}

/** The same, and returns the function that lifts the limit. */
export function startHoldLimit(lock: Lock, maxHoldMs: Millis = Infinity): () => void {
  const record = lock.handle as LockRecord
  let stop: (() => void) | undefined
  const checkIn = (ms: Millis): void => {
    stop = timeoutClock.wait(ms, () =>
      record.held ? expire(record, maxHoldMs) : checkIn(RECHECK_MS),
    )
  }
  const lift = (): void => stop?.()
  if (maxHoldMs === Infinity) return lift
  checkIn(maxHoldMs)
  record.onEnd(lift)
  return lift
}

/** Invariant: the unlock is sent only when the work has ended, or one lease after its signal. */
function expire(lock: LockRecord, maxHoldMs: Millis): void {
  const wrote = valueMove(lock.mode ?? 'NL', 'NL') === 'write'
  const stopWaiting = timeoutClock.wait(LEASE_MS, () => {
    warnOfHungWork(lock)
    lock.endUse()
  })
  const detail = `held for longer than its maxHoldMs of ${maxHoldMs}`
  lock.revoke({ reason: 'revoked', detail }, () => {
    stopWaiting()
    // As after any loss, the value block of a writer is not valid. The unlock of a subtree cannot say that.
    // None waits for an answer, because the program may unlock the parent next.
    for (const flags of wrote ? [BELOW, INVALIDATE, WHOLE] : [WHOLE]) void lock.unlock(flags)
  })
}

/** The call cannot reject instead: its caller may count on the callback having ended by then. */
function warnOfHungWork(lock: LockRecord): void {
  const { tasks } = lock.home.host
  if (warned.has(tasks) || !tasks.hasTaskOf(lock)) return
  warned.add(tasks)
  process.emitWarning(HUNG, {
    type: 'HoldfastHoldLimitWarning',
    detail: `Lock: ${visible(textOfResource(lock.resource))}`,
  })
}
