import { flag, has, traits } from '../model/flags.ts'
import { priorityDefault } from '../model/limits.ts'
import { canWrite } from '../model/lock-mode.ts'
import { valueMove } from '../model/value-block.ts'
import type { Services } from '../services/services.ts'
import { endPending } from './completions.ts'
import { type HeldLock, type Pending, seenValue, setGranted } from './lock.ts'

/**
 * Ends a down-conversion at the holder, at once. The master gets one message and does not answer, because a
 * down-conversion is always granted (Linux dlm does the same). The lock keeps its token while it can write.
 */
export function finishDown(engine: Services, lock: HeldLock, pending: Pending): void {
  const { mode, range, flags, priority = priorityDefault } = pending
  const useValue = has(flags, flag.useValue)
  if (valueMove(lock.granted, mode) === 'write') writeValue(lock, pending)
  setGranted(lock, mode)
  lock.grantedAt = Math.floor(engine.now)
  lock.grantedCall = pending.call ?? lock.grantedCall
  lock.range = range
  lock.traits = flags & traits
  lock.priority = priority
  if (!canWrite(mode)) lock.token = undefined
  endPending(engine, lock, 'granted', useValue ? { value: seenValue(lock) } : {})
}

/** Mirrors the master's handling of the conversion, so that both arrive at the same sequence number. */
function writeValue(lock: HeldLock, { flags, value }: Pending): void {
  const isInvalidated = has(flags, flag.invalidate)
  const bytes = isInvalidated ? lock.value.block?.bytes : value
  if (!isInvalidated && (!has(flags, flag.useValue) || bytes === undefined)) return
  const state = { sequence: lock.value.sequence + 1, valid: !isInvalidated }
  const block = bytes === undefined ? undefined : { bytes, ...state }
  lock.value = { ...state, block, isUnconfirmed: true }
}
