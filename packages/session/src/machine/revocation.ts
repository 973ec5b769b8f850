/**
 * An operator takes locks away from a session, and the node sends `revoking`. The session tells the program that the
 * locks are lost, and then answers `give-up`. Only then does the node free them.
 *
 * Invariant: after `give-up` the program gets none of these locks, and none below them. The node may still grant or
 * move such a lock before it reads `give-up`. So their calls end at once, and the session drops their later events.
 */
import type { NumberMap } from '@holdfast/primitives'
import type { LockEnd, SessionEnd } from '../ends.ts'
import { REVOKED_MAX } from '../limits.ts'
import { endedLost, isNewLock, isOfLock } from './call-ends.ts'
import type { SentCall } from './outgoing.ts'
import type { Asked, Event, LockListener, MovedLock, SessionOutput } from './session-words.ts'

interface Locks {
  readonly held: NumberMap<LockListener | undefined>
  readonly pending: NumberMap<Asked>
}

export interface RevocationServices extends Locks {
  giveUpCall(locks: readonly number[]): SentCall
  put(output: SessionOutput): void
  lose(lock: number, end: LockEnd): void
  stop(end: SessionEnd): void
  /** True for a lock whose backup is on its way to this session. */
  awaitsBackup(lock: number): boolean
  /** Takes those of the locks that are on their way to this session. Adds the locks below them to `gone`. */
  takeArriving(gone: Set<number>): readonly MovedLock[]
}

export function giveUp(session: RevocationServices, { locks, detail }: Event<'revoking'>): void {
  const { put } = session
  const end = { reason: 'revoked', detail } as const
  // The backup may still come, although the node frees it. After a move the session would take it for the lock itself.
  if (locks.some(session.awaitsBackup)) {
    session.stop(end)
    return
  }
  const gone = new Set(locks)
  addLocksBelow(gone, session)
  for (const { lock, listener, calls } of session.takeArriving(gone)) {
    if (!calls.some(({ call }) => isNewLock(call))) put({ kind: 'lost', lock, end, listener })
    for (const asked of calls) put(endedLost(asked, detail))
  }
  loseLocks(session, gone, end)
  const named = [...gone].slice(0, REVOKED_MAX)
  put({ kind: 'send', call: session.giveUpCall(named) })
}

/** Tells the program that these locks are lost, and ends their calls. */
export function loseLocks(
  { held, pending, put, lose }: Locks & Pick<RevocationServices, 'put' | 'lose'>,
  gone: ReadonlySet<number>,
  end: SessionEnd,
): void {
  for (const lock of gone) if (held.has(lock)) lose(lock, end)
  for (const asked of pending.values()) {
    if (!isOfLock(asked) || !gone.has(asked.call.lock)) continue
    pending.delete(asked.call.call)
    put(endedLost(asked, end.reason === 'revoked' ? end.detail : undefined))
  }
}

/** Adds each lock that a session holds or asks for below one of `gone`. */
export function addLocksBelow(gone: Set<number>, { held, pending }: Locks): void {
  const children = new Map<number, number[]>()
  const note = (lock: number, parent: number | undefined): void => {
    if (parent === undefined) return
    if (children.get(parent)?.push(lock) === undefined) children.set(parent, [lock])
  }
  for (const lock of held.keys()) note(lock, held.get(lock)?.parentNumber)
  for (const { call } of pending.each()) if ('parent' in call) note(call.lock, call.parent)
  // The loop also visits the locks that it adds.
  for (const lock of gone) for (const child of children.get(lock) ?? []) gone.add(child)
}
