/**
 * How calls end: which locks an unlock ends, which event answers a call, and how calls end without the
 * node.
 */

import { callFault } from '../check-call.ts'
import type { SessionEnd } from '../ends.ts'
import type { ClientLimits } from '../limits.ts'
import { type LockCall, type PlainCall, refusalOf, type SessionEvent } from '../messages.ts'
import type {
  Answer,
  AnswerKinds,
  Asked,
  AskedOfLock,
  AskedOfNode,
  CompletionEvent,
  Event,
  SessionOutput,
} from './session-words.ts'

const NONE: readonly number[] = []

export function toEnd({ reason, detail }: Event<'closed'>): SessionEnd {
  return detail === undefined ? { reason } : { reason, detail }
}

/** Why the session refuses a call itself, while so many others wait. `undefined` for a call that it sends. */
export function whyRefused(
  call: LockCall | PlainCall,
  pending: number,
  { pendingCallsMax }: ClientLimits,
): string | undefined {
  if (pending < pendingCallsMax || call.kind === 'unlock') return callFault(call)
  return `more than ${pendingCallsMax} calls wait in this session; let some of them end`
}

/** The locks that the session no longer has after this completion. */
export function unlockedBy(call: LockCall, { outcome, also }: CompletionEvent): readonly number[] {
  if (outcome !== 'unlocked' || call.kind === 'cancel') return NONE
  // An unlock may end a conversion before the unlock itself has ended.
  if (call.kind !== 'unlock') return [call.lock]
  if (call.subtree === 'below') return also ?? NONE
  return also === undefined ? [call.lock] : [call.lock, ...also]
}

const answerKinds: AnswerKinds = {
  query: 'report',
  purge: 'purged',
  'open-space': 'space',
  'leave-space': 'space',
  order: 'ordered',
  revoke: 'revoked',
  save: 'saved',
}

/**
 * True when the event is of the kind that answers the call. An event of another kind is ignored, whatever
 * its number.
 */
export function answersTo(call: PlainCall, { kind }: Answer): boolean {
  return kind === 'refused' || kind === answerKinds[call.kind]
}

export function isGranted(event: SessionEvent): event is CompletionEvent & { outcome: 'granted' } {
  return event.kind === 'completion' && event.outcome === 'granted'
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
 * True for a call that another node can carry out as well, because it needs no lock of this session. A
 * leaving node refuses exactly these calls.
 */
export function isForAnyNode(call: LockCall | PlainCall): call is NewLock {
  return call.kind === 'adopt' || (call.kind === 'request' && call.parent === undefined)
}

export type NewLock = Extract<LockCall, { readonly kind: 'request' | 'adopt' }>

export function isNewLock(call: LockCall): call is NewLock {
  return call.kind === 'request' || call.kind === 'adopt'
}

/** True when a leaving node has not carried out the call, and will not. */
export function isWithdrawn(call: LockCall, { outcome, code }: CompletionEvent): boolean {
  return isForAnyNode(call) && (outcome === 'cancelled' || code === 'leaving')
}

/**
 * The locks that their program has given up, and how requests for them end. Nobody waits for such a request any
 * more, so the heir must not make it again.
 */
export function givenUp(pending: Iterable<Asked>): ReadonlyMap<number, 'unlocked' | 'cancelled'> {
  const given = new Map<number, 'unlocked' | 'cancelled'>()
  for (const { call } of pending) {
    if (call.kind === 'unlock' && call.subtree !== 'below') given.set(call.lock, 'unlocked')
    else if (call.kind === 'cancel' && !given.has(call.lock)) given.set(call.lock, 'cancelled')
  }
  return given
}

/** How a call ends whose lock did not come; `again`: the heir makes it. `undefined`: with the session. */
export function endOf(
  call: LockCall | PlainCall,
  given: ReturnType<typeof givenUp>,
): 'again' | 'unlocked' | 'cancelled' | undefined {
  if (isForAnyNode(call)) return given.get(call.lock) ?? 'again'
  if (call.kind === 'query') return 'again'
  return call.kind === 'unlock' ? 'unlocked' : undefined
}

export function endsTree(call: LockCall): boolean {
  return call.kind === 'unlock' && call.subtree !== undefined
}
