/**
 * Ends or repeats the unanswered calls on an inherited lock. The state of the lock shows which calls the former node
 * carried out.
 */
import { type Claim, isSameRange, waitingTerms } from '@holdfast/lock-engine/rules'
import type { LockCall, LockMode } from '../messages.ts'
import { isNewLock, type NewLock } from './call-ends.ts'
import type { AskedOfLock, CompletionEvent, Event, SessionOutput } from './session-words.ts'

type Completed = Extract<SessionOutput, { readonly kind: 'completed' }>
type Convert = Extract<LockCall, { readonly kind: 'convert' }>

/** The end of a call, or the call to make again. */
export type Resumed = Completed | AskedOfLock

/** The order in which the program made the calls. */
export function byCall(a: Resumed, b: Resumed): number {
  return numberOf(a) - numberOf(b)
}

function numberOf(step: Resumed): number {
  return (step.kind === 'completed' ? step.asked : step).call.call
}

export function resumed(
  calls: readonly AskedOfLock[],
  state: Event<'inherited'>,
): readonly Resumed[] {
  const first = calls.find(({ call }) => call.kind === 'convert')
  const before = calls.map(({ call }) => call).find(isNewLock) ?? first?.listener?.claim
  return calls.map((asked) => {
    const { call } = asked
    if (isNewLock(call)) return { kind: 'completed', asked, completion: grantOf(call, state) }
    // The state tells nothing about a conversion behind another one.
    if (call.kind !== 'convert' || asked !== first) return asked
    return before !== undefined && isDone(call, before, state)
      ? { kind: 'completed', asked, completion: grantOf(call, state) }
      : { ...asked, call: repeated(call, state) }
  })
}

function grantOf(
  call: NewLock | Convert,
  { lock, mode, token, range, value }: Event<'inherited'>,
): CompletionEvent {
  return {
    kind: 'completion',
    call: call.call,
    lock,
    outcome: 'granted',
    mode,
    ...(call.kind !== 'adopt' && isAlternate(call, mode) ? { alternate: true } : {}),
    ...(token === undefined ? {} : { token }),
    ...(range === undefined ? {} : { range }),
    ...(value === undefined || !call.useValue ? {} : { value }),
  }
}

/**
 * True when the lock has changed as the conversion asked, so that a repeat would convert it a second time. An
 * unchanged lock shows nothing, because a conversion may change only the value or the terms. A repeat does no harm then.
 */
function isDone(call: Convert, before: Claim, now: Claim): boolean {
  if (now.mode === before.mode && isSameRange(now.range, before.range)) return false
  return hasRange(call, now) && (now.mode === call.mode || isAlternate(call, now.mode))
}

function isAlternate(call: Pick<Convert, 'alternatePR' | 'alternateCW'>, mode: LockMode): boolean {
  return (
    (mode === 'PR' && call.alternatePR === true) || (mode === 'CW' && call.alternateCW === true)
  )
}

/** The conversion to make again, without the terms that the node would refuse for the lock as it is now. */
function repeated(call: Convert, now: Claim): Convert {
  const again = { ...call }
  // The former session has demoted the lock, and a demoted conversion writes nothing.
  if (call.demote === true && now.mode === 'NL') {
    delete again.value
    delete again.invalidate
  }
  if (now.mode !== call.mode || !hasRange(call, now)) return again
  // A conversion to the present mode and range never waits.
  for (const term of waitingTerms) delete again[term]
  return { ...again, queueFair: false }
}

function hasRange({ range }: Convert, now: Claim): boolean {
  return range === undefined || isSameRange(range, now.range)
}
