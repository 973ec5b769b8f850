/**
 * Restricts a session whose user has lost access to a lockspace: it may release, but not acquire.
 *
 *     held lock       stays, and may be unlocked, down-converted, shrunk or split
 *     waiting call    fails as forbidden
 *     kept lock       cannot be reused
 *     failover        drops these locks, because a master cannot verify a reclaim after a takeover
 */
import type { LockEngine } from '@holdfast/lock-engine'
import type { LockSummary } from '@holdfast/lock-engine/internal'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { refusalOf } from '@holdfast/session/internal'
import { type Caller, type Forbidden, toLock } from './authorize.ts'
import { asDowngrade, asSplit, type Convert } from './downgrades.ts'

type Reclaim = Extract<SessionCall, { readonly kind: 'reclaim' }>
type Completion = Extract<SessionEvent, { readonly kind: 'completion' }>

/** The session whose user has lost a right. */
export interface RestrictedSession extends Caller {
  placesOf(owner?: string): ReturnType<LockEngine['placesOf']>
  /** Forwards a call to the node. */
  pass(call: SessionCall): void
  /** Sends an event to the client. */
  notify(event: SessionEvent): void
  withhold(locks: readonly number[], forbidden: Forbidden): void
}

/**
 * A reserved call id for cancels that the node issues, too high for a client's counter to reach. The client
 * library reserves the two above it.
 */
export const OWN_CANCEL: number = Number.MAX_SAFE_INTEGER - 2

const CLOSED =
  'the session has lost this lockspace in a failover, without the right to it: leave it, and open it again'

export class LostRights {
  readonly #session: RestrictedSession
  /** The reason for each call that the node cancels, by the number of that call. */
  readonly #cancelled = new Map<number, string>()
  /**
   * The state of each lock after its in-flight conversion or unlock, which the engine may not have processed
   * yet.
   */
  readonly #lowered = new Map<number, LockSummary & { readonly call: number }>()
  /** The locks dropped in the current failover, and the open lockspaces that were dropped. */
  readonly #withheld = new Set<number>()
  readonly #closedSpaces = new Set<string>()

  constructor(session: RestrictedSession) {
    this.#session = session
  }

  /** Call this when the user loses access to a lockspace. */
  onLoss(): void {
    for (const [lock, lockInfo] of [...this.#session.placesOf()]) {
      this.#cancel(lock, lockInfo)
      for (const event of this.#endOfKeeping(lock, lockInfo)) this.#session.notify(event)
    }
  }

  /**
   * Handles a call that `authorize` rejected, if an exception applies. Returns false if it stays forbidden.
   */
  takeForbidden(call: SessionCall, forbidden: Forbidden): boolean {
    if (call.kind === 'open-space' && call.again === true) {
      this.#closedSpaces.add(call.space)
      return true
    }
    const allowed = this.#allowedPartOf(call, forbidden)
    if (allowed !== undefined) this.#session.pass(allowed)
    return allowed !== undefined
  }

  /** Handles a call on a lock or lockspace dropped in the failover. Returns false for any other call. */
  takeWithheld(call: SessionCall): boolean {
    if (call.kind === 'reclaims-end') this.#withheld.clear()
    if (call.kind === 'open-space' && this.#session.user.mayLock(call.space))
      this.#closedSpaces.delete(call.space)
    if (call.kind === 'leave-space' && this.#closedSpaces.delete(call.space)) {
      this.#session.notify({ kind: 'space', call: call.call, space: call.space, outcome: 'left' })
      return true
    }
    if (call.kind === 'unlock' && call.subtree !== 'below') this.#noteUnlock(call)
    if ('lock' in call && 'resource' in call && this.#closedSpaces.has(call.resource.space)) {
      this.#session.notify(refusalOf(call, CLOSED, 'forbidden'))
      return true
    }
    // The client fails its calls on such a lock itself when it is notified of the loss.
    return 'lock' in call && this.#withheld.has(call.lock)
  }

  #noteUnlock({ call, lock }: { readonly call: number; readonly lock: number }): void {
    const lockInfo = this.#session.placeOf(lock)
    if (lockInfo === undefined || this.#session.user.mayLock(lockInfo.space)) return
    this.#lowered.set(lock, { ...lockInfo, granted: undefined, call })
  }

  /**
   * Maps an event to those that the client gets. Also cancels calls that were in flight when access was lost.
   */
  eventsFor(event: SessionEvent): readonly SessionEvent[] {
    if (event.kind === 'queued') this.#cancel(event.lock, this.#session.placeOf(event.lock))
    // A route accepts no cancel while reclaiming, so repeat them now.
    if (event.kind === 'resumed')
      for (const [lock, lockInfo] of [...this.#session.placesOf()]) this.#cancel(lock, lockInfo)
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

  #cancel(lock: number, lockInfo: LockSummary | undefined): void {
    const forbidden = lockInfo && toLock(this.#session.user, lockInfo.space)
    const call = lockInfo?.pendingCall
    if (forbidden === undefined || call === undefined) return
    this.#cancelled.set(call, forbidden.reason)
    this.#session.pass({ kind: 'cancel', call: OWN_CANCEL, lock })
  }

  /**
   * Synthesizes a blocking callback, which makes a client of any release unlock a kept lock after its current
   * use.
   */
  #endOfKeeping(lock: number, lockInfo: LockSummary | undefined): readonly SessionEvent[] {
    const isKept = lockInfo?.isKept === true && lockInfo.granted !== undefined
    if (!isKept || this.#session.user.mayLock(lockInfo.space)) return []
    return [{ kind: 'blocking', lock, mode: 'EX' }]
  }

  #allowedPartOf(call: SessionCall, forbidden: Forbidden): SessionCall | undefined {
    if (call.kind === 'request') return asSplit(call, this.#locksOf)
    if (call.kind === 'convert') return this.#lower(call)
    return call.kind === 'reclaim' ? this.#withhold(call, forbidden) : undefined
  }

  readonly #locksOf = (owner: string): readonly LockSummary[] =>
    Array.from(
      this.#session.placesOf(owner),
      ([lock, lockInfo]) => this.#lowered.get(lock) ?? lockInfo,
    )

  #lower(call: Convert): Convert | undefined {
    const from = this.#lowered.get(call.lock) ?? this.#session.placeOf(call.lock)
    const allowed = from && asDowngrade(call, from, this.#locksOf)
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
