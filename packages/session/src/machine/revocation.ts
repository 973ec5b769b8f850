/**
 * An operator takes locks away from a session, and the node sends `revoking`. The session tells the program that the
 * locks are lost, and then answers `give-up`. Only then does the node free them.
 *
 * Invariant: after `give-up` the program gets none of these locks, and none below them. The node may still grant such a
 * lock before it reads `give-up`. So their calls end at once, and the session drops their later events.
 */
import { REVOKED_MAX } from '../limits.ts'
import { endedLost, isOfLock } from './call-ends.ts'
import type { SessionLocks } from './session-locks.ts'
import type { Event } from './session-words.ts'

/** `call`: the number for `give-up`. */
export function giveUp(
  session: SessionLocks,
  { locks, detail }: Event<'revoking'>,
  call: number,
): void {
  const { held, pending, put, lose } = session
  const gone = withLocksBelow(locks, session)
  for (const lock of gone) if (held.has(lock)) lose(lock, { reason: 'revoked', detail })
  for (const asked of pending.values()) {
    if (!isOfLock(asked) || !gone.has(asked.call.lock)) continue
    pending.delete(asked.call.call)
    put(endedLost(asked, detail))
  }
  put({ kind: 'send', call: { kind: 'give-up', call, locks: [...gone].slice(0, REVOKED_MAX) } })
}

/** These locks, and each lock that the session holds or asks for below one of them. */
function withLocksBelow(
  locks: readonly number[],
  { held, pending }: SessionLocks,
): ReadonlySet<number> {
  const children = new Map<number, number[]>()
  const note = (lock: number, parent: number | undefined): void => {
    if (parent === undefined) return
    if (children.get(parent)?.push(lock) === undefined) children.set(parent, [lock])
  }
  for (const lock of held.keys()) note(lock, held.get(lock)?.parentNumber)
  for (const { call } of pending.each()) if ('parent' in call) note(call.lock, call.parent)
  const all = new Set(locks)
  // The loop also visits the locks that it adds.
  for (const lock of all) for (const child of children.get(lock) ?? []) all.add(child)
  return all
}
