/** A lock has come from a former session, with calls that have no answer. The state of the lock shows which were done. */
import { waitingTerms } from '@holdfast/lock-engine/rules'
import type { LockCall, LockRange } from '../messages.ts'
import type { AskedOfLock, CompletionEvent, Event, SessionOutput } from './session-words.ts'

type Settled = Extract<SessionOutput, { readonly kind: 'settled' }>

/** For each call its end, or the call to make again. */
export function resumed(
  calls: readonly AskedOfLock[],
  state: Event<'inherited'>,
): readonly (Settled | AskedOfLock)[] {
  const first = calls.find(({ call }) => call.kind === 'convert')
  return calls.map((asked) => {
    // The state tells nothing about a conversion behind another one.
    if (asked.call.kind === 'convert' && asked !== first) return asked
    const completion = outcomeBy(asked.call, state)
    if (completion !== undefined) return { kind: 'settled', asked, completion }
    return { ...asked, call: repeated(asked.call, state) }
  })
}

/**
 * The completion of a call whose answer was lost, as the present state of the lock shows it. `undefined`
 * when the call has to be made again.
 */
function outcomeBy(
  call: LockCall,
  { lock, mode, token, range, value }: Event<'inherited'>,
): CompletionEvent | undefined {
  const isNew = call.kind === 'request' || call.kind === 'adopt'
  if (!isNew && !(call.kind === 'convert' && isDone(call, mode, range))) return undefined
  return {
    kind: 'completion',
    call: call.call,
    lock,
    outcome: 'granted',
    mode,
    ...(token === undefined ? {} : { token }),
    ...(range === undefined ? {} : { range }),
    ...(value === undefined || !call.useValue ? {} : { value }),
  }
}

/**
 * The call to make again for a lock that has come. A conversion that may be done already does not wait, and the node
 * would refuse terms of waiting.
 */
function repeated(call: LockCall, { mode, range }: Event<'inherited'>): LockCall {
  if (call.kind !== 'convert' || !hasAsked(call, mode, range)) return call
  const plain = { ...call, queueFair: false }
  for (const term of waitingTerms) delete plain[term]
  return plain
}

type Convert = Extract<LockCall, { readonly kind: 'convert' }>

/**
 * True when the conversion was certainly carried out. A lock may have had its mode and range before the call, which
 * then changes only its value or its terms. So the call is certain only when its use of the value needs another
 * earlier mode.
 */
function isDone(call: Convert, mode: string, range: LockRange | undefined): boolean {
  const writes = call.value !== undefined || call.invalidate === true
  const isWriter = mode === 'EX' || mode === 'PW'
  return hasAsked(call, mode, range) && (isWriter ? call.useValue && !writes : writes)
}

function hasAsked(call: Convert, mode: string, range: LockRange | undefined): boolean {
  return call.mode === mode && (call.range === undefined || isEqual(call.range, range))
}

function isEqual(a: LockRange, b: LockRange | undefined): boolean {
  return b !== undefined && a.start === b.start && a.end === b.end
}
