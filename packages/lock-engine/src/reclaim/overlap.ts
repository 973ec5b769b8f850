/**
 * A holder judges a repeated call by the client's ledger. The last node may have judged it by what an earlier call had made
 * of the lock. A client keeps such calls apart (C5 in `moves.md`), but one of 290adb28 does not. Nobody knows their first
 * outcome then, so its session must end.
 */
import { writerFault } from '../holder/check-call.ts'
import type { HeldLock } from '../holder/lock.ts'
import { atOrBelow } from '../holder/subtree.ts'
import type { LockCall } from '../model/messages.ts'

/** True when the verdict on a repeated call depends on how far another call had come. */
export function overlaps(lock: HeldLock, call: LockCall): boolean {
  if (call.kind === 'convert') return lock.pending !== undefined
  if (call.kind !== 'unlock' || call.subtree === 'with') return false
  const below = atOrBelow(lock).filter((one) => one !== lock && one.unlock === undefined)
  // Locks and calls take their numbers from one counter, so such a lock was asked for after the unlock.
  if (call.subtree === 'below') return below.some(({ sessionLock }) => sessionLock > call.call)
  if (below.some(({ granted }) => granted === undefined)) return true
  const writes = call.value !== undefined || call.invalidate === true
  return writes && call.orphan !== true && writerFault(lock) !== undefined
}
