/**
 * The sessions that this one continues, until the node has answered for each of them.
 *
 * A former session may have gone on with the backup of a lock, and the master may not have heard that yet. An older
 * session would then still hand that lock over, and the late message would take it away again. So this session asks
 * the older ones only after the answer for that session. By then the masters have heard all its messages.
 */
import { waitingTerms } from '@holdfast/lock-engine/rules'
import type { LockCall, LockRange } from '../messages.ts'
import type { SentCall } from './outgoing.ts'
import type { CompletionEvent, Event, FormerSession, MovedLock } from './session-words.ts'

/** A former session whose node has answered. */
interface Answered {
  readonly former: FormerSession
  readonly isKnown: boolean
}

export class FormerSessions {
  readonly #waiting = new Map<number, FormerSession>()
  readonly #answered: Answered[] = []
  /** The calls that wait for the answer to an earlier one, by their numbers. */
  readonly #unsent = new Map<number, SentCall>()
  readonly #send: (call: SentCall) => void

  constructor(send: (call: SentCall) => void) {
    this.#send = send
  }

  /** True until the node has answered for all of them. */
  get isWaiting(): boolean {
    return this.#waiting.size > 0
  }

  /** `call` asks for the locks of `former`. Add the newest session first. */
  add(call: SentCall, former: FormerSession): void {
    this.#waiting.set(call.call, former)
    this.#unsent.set(call.call, call)
    this.#sendDue()
  }

  #sendDue(): void {
    for (const [number, former] of this.#waiting) {
      const call = this.#unsent.get(number)
      this.#unsent.delete(number)
      if (call !== undefined) this.#send(call)
      if (former.hadBackups) return
    }
  }

  get all(): readonly FormerSession[] {
    return [...this.#waiting.values(), ...this.#answered.map(({ former }) => former)]
  }

  /** Takes a lock from the former session that has it. */
  take(lock: number): MovedLock | undefined {
    for (const former of this.all) {
      const moved = former.take(lock)
      if (moved !== undefined) return moved
    }
    return undefined
  }

  /**
   * Notes the node's answer for one former session. When all have their answers, returns all of them.
   * Before that it returns none, because a lock may be on its way from one former session to the next.
   */
  answer(call: number, isKnown: boolean): readonly Answered[] {
    const former = this.#waiting.get(call)
    if (former === undefined) return []
    this.#waiting.delete(call)
    this.#answered.push({ former, isKnown })
    this.#sendDue()
    return this.#waiting.size > 0 ? [] : this.#answered.splice(0)
  }
}

/**
 * The completion of a call whose answer was lost, as the present state of the lock shows it. `undefined`
 * when the call has to be made again.
 */
export function outcomeBy(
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
export function repeated(call: LockCall, { mode, range }: Event<'inherited'>): LockCall {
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
