/**
 * All that a client needs to go on at another node: its granted locks, its open lockspaces, and its unanswered calls with
 * their places in queues. The ledger reads the calls and events of the session, and nothing else.
 */
import { type Instant, NumberMap } from '@holdfast/primitives'
import type { CompletionEvent, Event } from '../machine/session-words.ts'
import type { LockCall, PlainCall, SessionEvent } from '../messages.ts'
import { type HeldLock, newHeldLock, noteConverted, takeTerms } from './held-lock.ts'

export type OpenSpace = Extract<PlainCall, { readonly kind: 'open-space' }>

export class Ledger {
  readonly held: NumberMap<HeldLock> = new NumberMap()
  /** By the numbers of the calls. */
  readonly unanswered: NumberMap<LockCall | PlainCall> = new NumberMap()
  readonly places: NumberMap<{ readonly place: number; readonly since: Instant }> = new NumberMap()
  readonly spaces: Map<string, Pick<OpenSpace, 'attributes' | 'lifecycle'>> = new Map()
  #lockCalls = 0

  /** The locks and the unanswered calls on locks. With none, no master can have anything that the client needs. */
  get size(): number {
    return this.held.size + this.#lockCalls
  }

  onCall(call: LockCall | PlainCall): void {
    this.unanswered.set(call.call, call)
    if ('lock' in call) this.#lockCalls += 1
  }

  /** Ends a call. Returns nothing for a call that has ended before. */
  take(number: number): LockCall | PlainCall | undefined {
    const call = this.unanswered.get(number)
    if (call === undefined) return undefined
    this.unanswered.delete(number)
    if (this.places.size > 0) this.places.delete(number)
    if ('lock' in call) this.#lockCalls -= 1
    return call
  }

  /** Forgets these locks, and returns their calls. */
  strike(locks: ReadonlySet<number>): readonly LockCall[] {
    for (const lock of locks) this.held.delete(lock)
    const calls = this.unanswered
      .values()
      .flatMap((call) => ('lock' in call && locks.has(call.lock) ? [call] : []))
    for (const { call } of calls) this.take(call)
    return calls
  }

  onEvent(event: SessionEvent, now: Instant): void {
    if (event.kind === 'completion') this.#onCompletion(event, now)
    else if (event.kind === 'queued') this.#onQueued(event, now)
    else if (event.kind === 'lost') this.held.delete(event.lock)
    else if (event.kind === 'space') this.#onSpace(event)
    else if ('call' in event) this.take(event.call)
  }

  #onCompletion(end: CompletionEvent, now: Instant): void {
    const call = this.take(end.call)
    if (call?.kind === 'request' || call?.kind === 'adopt') {
      if (end.outcome === 'granted') this.held.set(call.lock, newHeldLock(call, end, now))
    } else if (call?.kind === 'unlock' && end.outcome === 'unlocked') {
      if (call.subtree !== 'below') this.held.delete(call.lock)
      for (const lock of end.also ?? []) this.held.delete(lock)
    } else if (call?.kind === 'convert') {
      const lock = this.held.get(call.lock)
      if (lock !== undefined) noteConverted(lock, call, end, now)
    }
  }

  #onQueued({ call: number, place }: Event<'queued'>, now: Instant): void {
    const call = this.unanswered.get(number)
    if (call === undefined || place === undefined) return
    this.places.set(number, { place, since: this.places.get(number)?.since ?? now })
    const lock = call.kind === 'convert' ? this.held.get(call.lock) : undefined
    if (call.kind === 'convert' && lock !== undefined) takeTerms(lock, call)
  }

  #onSpace({ call: number, space, attributes }: Event<'space'>): void {
    const call = this.take(number)
    if (call?.kind === 'leave-space') this.spaces.delete(space)
    if (call?.kind !== 'open-space' || attributes === undefined) return
    const lifecycle = call.lifecycle === true || this.spaces.get(space)?.lifecycle === true
    this.spaces.set(space, { attributes, lifecycle })
  }
}
