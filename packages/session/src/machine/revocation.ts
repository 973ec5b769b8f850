/**
 * An operator takes locks away from a session, and the node sends `revoking`. The session tells the program that the
 * locks are lost, and then answers `give-up`. Only then does the node free them.
 *
 * Invariant: after `give-up` the program gets none of these locks, and none below them. The node may still grant such a
 * lock before it reads `give-up`. So their calls end at once, and the session drops their later events.
 */

import type { Event } from '../contract/session-words.ts'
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
  ledger.strike(gone, detail)
  return [...gone].slice(0, REVOKED_MAX)
}
