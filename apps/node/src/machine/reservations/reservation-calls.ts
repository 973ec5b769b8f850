/** Answers the calls `reserve` and `unreserve` of a session. */

import type { LockEngine } from '@holdfast/lock-engine'
import type { AttachedItem } from '@holdfast/membership/internal'
import type { Instant } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { refusalOf } from '@holdfast/session/internal'
import type { Outcome } from './messages.ts'
import { BACKING_PREFIX } from './persistent-locks.ts'
import type { Reservations } from './reservations.ts'

/** Beyond this many unanswered requests of one node, its clients have to retry. */
const PENDING_MAX = 1_024

interface Caller {
  readonly session: number
  /** False while the engine takes no calls, or the session is failing over. */
  readonly isReady: boolean
  notify(event: SessionEvent, now: Instant): void
}

export function takeReservationCall(
  { engine, reservations }: { readonly engine: LockEngine; readonly reservations: Reservations },
  { session, isReady, notify }: Caller,
  call: Extract<SessionCall, { readonly kind: 'reserve' | 'unreserve' }>,
  now: Instant,
): void {
  const answer = (outcome: Outcome, at: Instant): void => {
    if (outcome !== 'full') notify({ kind: 'reserved', call: call.call, outcome }, at)
  }
  const put = (item: AttachedItem): void => {
    const refuse = (at: Instant): void =>
      notify(refusalOf(call, reservations.whyFull(item), 'quota'), at)
    reservations.put(
      item,
      (outcome, at) => (outcome === 'full' ? refuse(at) : answer(outcome, at)),
      now,
    )
  }
  const { id, space } = call
  if (!isReady || reservations.pending >= PENDING_MAX) answer('retry', now)
  else if (id.startsWith(BACKING_PREFIX)) answer('gone', now)
  // The user's rights were checked for `space`.
  else if ((engine.reserved.spaceOf(id) ?? space) !== space) answer('gone', now)
  else if (call.kind === 'unreserve') reservations.end(id, call.nonce, answer, now)
  else {
    const text = engine.reserved.claimOf(session, call.held, space)
    if (text === undefined) answer('gone', now)
    else put({ id, text, forMs: call.forMs, mayReappear: call.isMarker })
  }
}
