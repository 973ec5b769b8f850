/**
 * Detects calls that cannot be safely replayed after a failover.
 *
 * A replay must have the same outcome as the original call. The new node validates it against the client's
 * lock list, but the previous node may have seen the effect of an earlier, overlapping call. For example, a
 * second conversion is refused while the first is pending, but accepted once that is granted. Clients
 * must serialize such calls (C5 in `failover.md`). Otherwise the original outcome is unknown,
 * so the session must end.
 */

import type { HeldLock } from '../holder/lock.ts'
import { atOrBelow } from '../holder/subtree.ts'
import { writerError } from '../holder/validate-call.ts'
import type { LockCall } from '../model/messages.ts'

/** True if the outcome of a replayed call depends on how far another call had progressed. */
export function overlaps(lock: HeldLock, call: LockCall): boolean {
  if (call.kind === 'convert') return lock.pending !== undefined
  if (call.kind !== 'unlock' || call.subtree === 'with') return false
  const below = atOrBelow(lock).filter((one) => one !== lock && one.unlock === undefined)
  // Locks and calls are numbered from one counter, so such a lock was requested after the unlock.
  if (call.subtree === 'below') return below.some(({ sessionLock }) => sessionLock > call.call)
  if (below.some(({ granted }) => granted === undefined)) return true
  const writes = call.value !== undefined || call.invalidate === true
  return writes && call.orphan !== true && writerError(lock) !== undefined
}
