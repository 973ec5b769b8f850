/**
 * When its node begins to leave, a session *withdraws* its unanswered requests without a parent, and its adoptions. The heir
 * makes these calls again, so that the program gets no new lock from a node that is about to stop.
 *
 * A request that may wait stays in its queue, because the heir inherits its place. This session hides the grant of that
 * request from the program, and cancels the other withdrawn calls. When no heir comes soon, this session sends `unlock` for
 * the request, so that it blocks no other lock. A node that is alone saves its queues for its next start, so the request stays
 * there.
 */
import type { Instant, Millis, NumberMap } from '@holdfast/primitives'
import type { LockCall, PlainCall } from '../messages.ts'
import { givenUp, isForAnyNode, isWithdrawn } from './call-ends.ts'
import type { Doubts } from './doubts.ts'
import type { SentCall } from './outgoing.ts'
import type { Asked, CompletionEvent, Event } from './session-words.ts'

/** How long requests keep their places at most, for an heir that has not come yet. */
const PATIENCE_MS: Millis = 3_000

export interface WithdrawalsServices {
  readonly pending: NumberMap<Asked>
  readonly doubts: Doubts
  nextNumber(): number
  send(call: SentCall): void
}

export class Withdrawals {
  readonly #services: WithdrawalsServices
  /** The locks that the heir asks for again. */
  readonly #withdrawn = new Set<number>()
  /** The withdrawn locks that the node may have queued or granted. */
  readonly #placed = new Set<number>()
  /** The withdrawn locks that the node has refused or cancelled. The session hides the answers to later calls on these. */
  readonly #absent = new Set<number>()
  #freeAt: Instant | undefined
  readonly #isSaved: boolean

  constructor(services: WithdrawalsServices, { forMs, saves }: Event<'leaving'>, now: Instant) {
    this.#services = services
    this.#isSaved = saves === true
    this.#freeAt = now + Math.min(PATIENCE_MS, forMs / 2)
    const given = givenUp(services.pending.values())
    const calls = services.pending.values().map(({ call }) => call)
    // The answer to a later call on a lock would tell the program of the grant.
    const busy = new Set(calls.map((call) => !isForAnyNode(call) && 'lock' in call && call.lock))
    for (const call of calls) {
      if (!isForAnyNode(call) || given.get(call.lock) === 'cancelled') continue
      this.#withdrawn.add(call.lock)
      if (call.kind === 'request' && !call.noQueue && !busy.has(call.lock))
        this.#placed.add(call.lock)
      else this.#send('cancel', call.lock)
    }
  }

  #send(kind: 'cancel' | 'unlock', lock: number): void {
    this.#services.send({ kind, call: this.#services.nextNumber(), lock })
  }

  /** Frees the places when the wait for an heir has expired. Call this while no other session continues this one. */
  pass(now: Instant): void {
    if (this.#freeAt !== undefined && now >= this.#freeAt) this.free()
  }

  /** Unlocks the requests that keep their places. Call this when no heir will come in time. */
  free(): void {
    if (this.#freeAt === undefined || this.#isSaved) return
    this.#freeAt = undefined
    for (const lock of this.#placed) this.#send('unlock', lock)
  }

  /** True when only the node knows whether it has granted the lock. */
  isPlaced(lock: number): boolean {
    return this.#placed.has(lock)
  }

  /** True for a call that the node would refuse, and for later calls on its lock. */
  holdsBack(call: LockCall | PlainCall): boolean {
    if (isForAnyNode(call)) this.#withdrawn.add(call.lock)
    return 'lock' in call && this.#withdrawn.has(call.lock)
  }

  /** True when the program must not hear the completion, because the heir ends the call. */
  keeps(call: LockCall, completion: CompletionEvent): boolean {
    if (!this.#withdrawn.has(call.lock)) return false
    this.#services.doubts.onWithdrawn(call, completion)
    if (this.#absent.has(call.lock)) return true
    const { outcome } = completion
    const isOfPlace = outcome === 'granted' || outcome === 'unlocked'
    if (isOfPlace && call.kind === 'request' && this.#placed.has(call.lock)) {
      // A persistent lock that is not being freed would stay as an orphan that the program does not know.
      if (call.persistent !== true || this.#freeAt === undefined) return true
    }
    this.#placed.delete(call.lock)
    const isAbsent = isWithdrawn(call, completion)
    if (isAbsent) this.#absent.add(call.lock)
    else this.#withdrawn.delete(call.lock)
    return isAbsent
  }
}
