/** Matches answers to calls, and builds the completions of calls that end without the node. */

import type { SessionOutput } from '../contract/inputs-outputs.ts'
import type {
  Answer,
  AskedOfLock,
  AskedOfNode,
  CompletionEvent,
  Event,
} from '../contract/session-types.ts'
import { answerKinds } from '../contract/session-types.ts'
import type { SessionEnd } from '../model/end-reasons.ts'
import type { ClientLimits } from '../model/limits.ts'
import { type PlainCall, refusalOf } from '../model/messages.ts'

/** Why the node has closed the session. */
export function toEnd({ reason, detail }: Event<'closed'>): SessionEnd {
  return detail === undefined ? { reason } : { reason, detail }
}

/** Why the session refuses a call beyond its limit. An unlock is exempt. */
export function tooManyCalls({ pendingCallsMax }: ClientLimits): string {
  return `more than ${pendingCallsMax} calls wait in this session; let some of them end`
}

/**
 * True when the event is of the kind that answers the call. An event of another kind is ignored, whatever
 * its number.
 */
export function answersTo(call: PlainCall, { kind }: Answer): boolean {
  return kind === 'refused' || kind === answerKinds[call.kind]
}

export function isOfLock(asked: AskedOfLock | AskedOfNode): asked is AskedOfLock {
  return 'lock' in asked.call
}

/** `revoked`: why an operator has taken the lock. The completion has it as its `reason`. */
export function endedLost(asked: AskedOfLock | AskedOfNode, revoked?: string): SessionOutput {
  if (!isOfLock(asked)) return { kind: 'answered', asked, answer: undefined }
  const { call, lock } = asked.call
  const why = revoked === undefined ? {} : { reason: revoked }
  const completion = { kind: 'completion', call, lock, outcome: 'lost', ...why } as const
  return { kind: 'completed', asked, completion }
}

export function endedRefused(asked: AskedOfLock | AskedOfNode, reason: string): SessionOutput {
  const event = refusalOf(asked.call, reason)
  return isOfLock(asked)
    ? { kind: 'completed', asked, completion: event as CompletionEvent }
    : { kind: 'answered', asked, answer: event as Answer }
}

/**
 * A persistent request is in doubt: the node may have granted it without the client knowing, leaving an
 * orphan.
 */
export function endedWithSession(asked: AskedOfLock | AskedOfNode): SessionOutput {
  const lost = endedLost(asked)
  const isInDoubt = asked.call.kind === 'request' && asked.call.persistent === true
  if (lost.kind !== 'completed' || !isInDoubt) return lost
  return { ...lost, completion: { ...lost.completion, outcome: 'unknown' } }
}

/** Only the ledger needs `noted`. */
export function withoutNoted(completion: CompletionEvent): CompletionEvent {
  const { noted: _, ...plain } = completion
  return plain
}
