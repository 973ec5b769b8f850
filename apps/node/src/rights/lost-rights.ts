/**
 * The one rule for a session in a lockspace that its user has lost: it may give up, and it takes nothing.
 *
 *   a held lock         stays, and may be unlocked, converted down, shrunk or split
 *   a waiting call      ends as forbidden
 *   a kept lock         gets no further use
 *   a move              leaves these locks behind, because a master that has taken a tree over cannot check a reclaim
 */
import type { LockEngine } from '@holdfast/lock-engine'
import type { LockPlace } from '@holdfast/lock-engine/internal'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { refusalOf } from '@holdfast/session/internal'
import { type Caller, type Forbidden, toLock } from './decide.ts'
import { asGivingUp, asSplit, type Convert } from './giving-up.ts'

type Reclaim = Extract<SessionCall, { readonly kind: 'reclaim' }>
type Completion = Extract<SessionEvent, { readonly kind: 'completion' }>

/** The session whose user has lost a right. */
export interface LosingSession extends Caller {
  placesOf(owner?: string): ReturnType<LockEngine['placesOf']>
  /** Gives the node a call. */
  pass(call: SessionCall): void
  /** Gives the client an event. */
  tell(event: SessionEvent): void
  withhold(locks: readonly number[], forbidden: Forbidden): void
}

/** The number of the node's own cancels. No client counts so far, and its own calls have the two highest numbers. */
export const OWN_CANCEL: number = Number.MAX_SAFE_INTEGER - 2

const CLOSED =
  'the session has lost this lockspace in a move, without the right to it: leave it, and open it again'

export class LostRights {
  readonly #session: LosingSession
  /** The reason for each call that the node cancels, by the number of that call. */
  readonly #cancelled = new Map<number, string>()
  /** What a lock will have after its conversion or unlock without an answer. The engine may not have read that one yet. */
  readonly #lowered = new Map<number, LockPlace & { readonly call: number }>()
  /** The locks that stay behind in the present move, and the open lockspaces that did. */
  readonly #withheld = new Set<number>()
  readonly #closedSpaces = new Set<string>()

  constructor(session: LosingSession) {
    this.#session = session
  }

  /** Call this when the user has lost a lockspace. */
  onLoss(): void {
    for (const [lock, place] of [...this.#session.placesOf()]) {
      this.#cancel(lock, place)
      for (const event of this.#endOfKeeping(lock, place)) this.#session.tell(event)
    }
  }

  /** Takes a call that `decide` forbids. Returns false when it stays forbidden. */
  takeForbidden(call: SessionCall, forbidden: Forbidden): boolean {
    if (call.kind === 'open-space' && call.again === true) {
      this.#closedSpaces.add(call.space)
      return true
    }
    const allowed = this.#allowedPartOf(call, forbidden)
    if (allowed !== undefined) this.#session.pass(allowed)
    return allowed !== undefined
  }

  /** Takes a call about something that has stayed behind in the move. Returns false for any other call. */
  takeWithheld(call: SessionCall): boolean {
    if (call.kind === 'reclaims-end') this.#withheld.clear()
    if (call.kind === 'open-space' && this.#session.user.mayLock(call.space))
      this.#closedSpaces.delete(call.space)
    if (call.kind === 'leave-space' && this.#closedSpaces.delete(call.space)) {
      this.#session.tell({ kind: 'space', call: call.call, space: call.space, outcome: 'left' })
      return true
    }
    if (call.kind === 'unlock' && call.subtree !== 'below') this.#noteUnlock(call)
    if ('lock' in call && 'resource' in call && this.#closedSpaces.has(call.resource.space)) {
      this.#session.tell(refusalOf(call, CLOSED, 'forbidden'))
      return true
    }
    // The client ends its calls on such a lock when it hears of the loss.
    return 'lock' in call && this.#withheld.has(call.lock)
  }

  #noteUnlock({ call, lock }: { readonly call: number; readonly lock: number }): void {
    const place = this.#session.placeOf(lock)
    if (place === undefined || this.#session.user.mayLock(place.space)) return
    this.#lowered.set(lock, { ...place, granted: undefined, call })
  }

  /** The events that the client gets for this one. A call may have been on its way to the engine at the loss. */
  eventsFor(event: SessionEvent): readonly SessionEvent[] {
    if (event.kind === 'queued') this.#cancel(event.lock, this.#session.placeOf(event.lock))
    // A route takes no cancel while it reclaims its locks.
    if (event.kind === 'resumed')
      for (const [lock, place] of [...this.#session.placesOf()]) this.#cancel(lock, place)
    return event.kind === 'completion' ? this.#onCompletion(event) : [event]
  }

  #onCompletion(event: Completion): readonly SessionEvent[] {
    const { call, lock, outcome } = event
    if (call === OWN_CANCEL) return []
    if (this.#lowered.get(lock)?.call === call) this.#lowered.delete(lock)
    const reason = this.#cancelled.get(call)
    this.#cancelled.delete(call)
    if (outcome === 'cancelled' && reason !== undefined)
      return [{ ...event, outcome: 'refused', code: 'forbidden', reason }]
    if (outcome !== 'granted') return [event]
    return [event, ...this.#endOfKeeping(lock, this.#session.placeOf(lock))]
  }

  #cancel(lock: number, place: LockPlace | undefined): void {
    const forbidden = place && toLock(this.#session.user, place.space)
    const call = place?.pendingCall
    if (forbidden === undefined || call === undefined) return
    this.#cancelled.set(call, forbidden.reason)
    this.#session.pass({ kind: 'cancel', call: OWN_CANCEL, lock })
  }

  /** A client of any release unlocks a kept lock after its present use when another program wants it. */
  #endOfKeeping(lock: number, place: LockPlace | undefined): readonly SessionEvent[] {
    const isKept = place?.isKept === true && place.granted !== undefined
    if (!isKept || this.#session.user.mayLock(place.space)) return []
    return [{ kind: 'blocking', lock, mode: 'EX' }]
  }

  #allowedPartOf(call: SessionCall, forbidden: Forbidden): SessionCall | undefined {
    if (call.kind === 'request') return asSplit(call, this.#locksOf)
    if (call.kind === 'convert') return this.#lower(call)
    return call.kind === 'reclaim' ? this.#withhold(call, forbidden) : undefined
  }

  readonly #locksOf = (owner: string): readonly LockPlace[] =>
    Array.from(this.#session.placesOf(owner), ([lock, place]) => this.#lowered.get(lock) ?? place)

  #lower(call: Convert): Convert | undefined {
    const from = this.#lowered.get(call.lock) ?? this.#session.placeOf(call.lock)
    const allowed = from && asGivingUp(call, from, this.#locksOf)
    if (from === undefined || allowed === undefined) return undefined
    const { mode: granted, range = from.range } = call
    this.#lowered.set(call.lock, { ...from, granted, range, call: call.call })
    return allowed
  }

  #withhold(call: Reclaim, forbidden: Forbidden): Reclaim {
    const { user } = this.#session
    const lost = call.entries.filter(({ resource }) => !user.mayLock(resource.space))
    const locks = lost.map(({ lock }) => lock)
    for (const lock of locks) this.#withheld.add(lock)
    this.#session.withhold(locks, forbidden)
    return { ...call, entries: call.entries.filter(({ resource }) => user.mayLock(resource.space)) }
  }
}
