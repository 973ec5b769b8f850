/**
 * The client side of revocation. When an operator revokes locks, the node sends `revoking`. The session
 * reports them as lost, and then answers `give-up`. Only then does the node free them.
 *
 * Invariant: after `give-up` the program gets none of these locks, and none of their descendants. The node
 * may still grant one before it reads `give-up`, and would then free it while the program believes it holds
 * it. So their calls complete at once, and their later events are dropped.
 */

import type { Event } from '../contract/session-types.ts'
import type { Ledger } from '../ledger/ledger.ts'
import { parentOf, type SessionLock } from '../ledger/session-lock.ts'
import { REVOKED_MAX } from '../model/limits.ts'

/** Returns the locks for `give-up`. */
export function giveUp(ledger: Ledger, { locks, detail }: Event<'revoking'>): readonly number[] {
  const revoked = new Set(locks.map((number) => ledger.locks.get(number)))
  const isTaken = (lock: SessionLock | undefined): boolean =>
    lock !== undefined && (revoked.has(lock) || isTaken(parentOf(lock)))
  const below = ledger.locks.keys().filter((number) => isTaken(ledger.locks.get(number)))
  const gone = new Set([...locks, ...below])
  ledger.revokeLocks(gone, detail)
  return [...gone].slice(0, REVOKED_MAX)
}
