/**
 * Takes and gives up the lock of a cache, so that no flush can land behind a value that is kept.
 *
 * Invariant: before a value is kept, the store has seen a higher token than that of each flush which may still be under
 * way. A writer's load has such a token. A reader has none, so it needs proof that another load has had one: a writer
 * writes the value block when none of its flushes is in doubt. A failed flush, a lost lock and a lost master leave that
 * block invalid, and a resource without locks forgets it. Without the proof a reader loads as a writer.
 */
import type { LockMode } from '@holdfast/session/internal'
import { LockDeadlockError } from '../base/errors.ts'
import type { Name } from '../base/name.ts'
import { deadline, TIME_IS_UP, type WaitOptions } from '../base/waiting.ts'
import type { UnlockOptions } from '../lock/granted-lock-options.ts'
import { KEEPS_ONE_USE } from '../lock/kept-locks.ts'
import type { Lock } from '../lock/lock.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import type { Lockspace } from '../lockspace/lockspace.ts'

/** The proof has no bytes, so it fits into each lockspace. A block that was never written has the sequence 0. */
export const FENCED: { readonly value: Uint8Array } = { value: new Uint8Array() }
const CONVERSIONS_MAX = 2

/** True if a load under this lock cannot be overtaken by a late flush. */
export function isFenced({ mode, value }: Lock): boolean {
  return mode === 'EX' || (value?.valid === true && value.sequence > 0 && value.bytes.length === 0)
}

/** Gives a lock that `isFenced`, except with `anyOrder`: that read is inside a lock for which EX would wait. */
export async function acquireForLoad(
  lockspace: Lockspace,
  name: Name,
  options: AcquireOptions,
): Promise<Lock> {
  const timeLeft = deadline(options)
  // With `keep` the holder also hears of calls that do not wait.
  const terms = { ...options, keep: !options.anyOrder, useValue: true, [KEEPS_ONE_USE]: true }
  const acquire = (mode: LockMode): Promise<Lock> =>
    lockspace.acquire(name, { ...terms, ...timeLeft(), mode })
  for (let tries = 0; options.mode === 'PR' && tries < CONVERSIONS_MAX; tries += 1) {
    const lock = await acquire('PR')
    try {
      if (!isFenced(lock) && !options.anyOrder) await takeNewToken(lock, timeLeft())
      return lock
    } catch (error) {
      unlock(lock)
      // Of several readers only the first can convert. The others queue behind it, and get its proof.
      if (!LockDeadlockError.is(error)) throw error
    }
  }
  return await acquire('EX')
}

/** Each conversion to EX has a new token, also one from EX. */
export function takeNewToken(lock: Lock, limits: WaitOptions): Promise<void> {
  const { timeoutMs = Infinity } = limits
  return lock.convert('EX', timeoutMs > 0 ? limits : { ...limits, timeoutMs: TIME_IS_UP })
}

/** With options, even a kept lock goes back to the cluster. Only a lost one can refuse that. */
export function unlock(lock: Lock, ofWriter: UnlockOptions = {}): void {
  lock.unlock(lock.mode === 'EX' ? ofWriter : {}).catch(() => undefined)
}
