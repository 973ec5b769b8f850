/**
 * Decides when a session asks to extend its lease to the session timeout (T2 and T3 in `moves.md`). Recovery waits
 * for each such session, so it asks only while it uses locks.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { Event } from '../contract/session-types.ts'
import type { Ledger } from '../ledger/ledger.ts'
import { TIMEOUT_MS_MAX } from '../model/limits.ts'
import type { SessionEvent } from '../model/messages.ts'
import type { NodeConnection } from './node-connection.ts'
import type { FailoverOptions, FailoverOwner } from './types.ts'

/** A session asks for so long after its last lock call. Later, its next one costs a ping. */
const IDLE_MS: Millis = 2_000
/** How long grants wait for the registration, which a silent member delays until its eviction. */
const REGISTER_MS: Millis = 250
const NOTHING: readonly SessionEvent[] = []

export class SessionTimeout {
  readonly timeoutMs: Millis
  /** A branch gets requests only once its lease is about as long as that of the primary session (C6). */
  readonly #isBranch: boolean
  readonly #ledger: Ledger
  readonly #owner: FailoverOwner
  #calledAt: Instant = -Infinity
  /** Set while the route is being registered. */
  #delaysUntil: Instant | undefined
  #delayed: SessionEvent[] = []

  constructor({ limits, keepsSpare }: FailoverOptions, ledger: Ledger, owner: FailoverOwner) {
    this.timeoutMs = Math.min(limits.sessionTimeoutMs ?? Infinity, TIMEOUT_MS_MAX)
    this.#isBranch = keepsSpare === true
    this.#ledger = ledger
    this.#owner = owner
  }

  /** The pong then comes ahead of the grant. */
  beforeLockCall(conn: NodeConnection, now: Instant): void {
    this.#calledAt = now
    if (conn.timeoutMs === undefined && this.#mayAsk(conn)) this.#owner.ping(now)
  }

  beforePing(conn: NodeConnection, now: Instant): void {
    conn.timeoutMs = this.#mayAsk(conn) ? this.#wantedMs(now) : undefined
  }

  /** While an offer lasts, the next node must continue it. */
  beforeAttach(next: NodeConnection, last: NodeConnection, now: Instant): void {
    next.timeoutMs = now < last.lease.offer.until ? this.#wantedMs(now) : undefined
  }

  #mayAsk({ attached }: NodeConnection): boolean {
    return this.timeoutMs > 0 && attached !== undefined
  }

  #wantedMs(now: Instant): Millis | undefined {
    const isInUse = this.#isBranch || !this.#ledger.isEmpty || now < this.#calledAt + IDLE_MS
    return isInUse ? this.timeoutMs : undefined
  }

  onPong({ offeredMs, extendedMs }: Event<'pong'>, conn: NodeConnection, now: Instant): void {
    this.#delaysUntil =
      offeredMs === undefined ? undefined : (this.#delaysUntil ?? now + REGISTER_MS)
    if (extendedMs !== undefined) this.#report(conn)
  }

  onRegistered(conn: NodeConnection): void {
    this.#delaysUntil = undefined
    conn.lease.onRegistered()
    this.#report(conn)
  }

  /** The replay repeats the calls whose answers were delayed. */
  onMoved(next: NodeConnection, last: NodeConnection, inherits: boolean, now: Instant): void {
    this.#delaysUntil = undefined
    this.#delayed = []
    // A session without locks may get some before its `move` has reached every member.
    if (inherits && !this.#ledger.isEmpty) next.lease.inherit(last.lease) // T5
    this.#report(next)
    // A call has come since the attach. The replay repeats it, and its grant needs the registration, too.
    if (last.timeoutMs !== undefined && next.timeoutMs === undefined) this.#owner.ping(now)
  }

  #report({ lease }: NodeConnection): void {
    const { at, forMs } = lease.extension
    if (forMs > 0) this.#owner.onNews?.({ kind: 'extended', at, forMs })
  }

  /**
   * True if the event has to wait for the registration: a grant, or one behind a grant. Its callback may block at
   * once, and the program would then never learn of its extension.
   */
  delays(event: SessionEvent, now: Instant): boolean {
    if (this.#delayed.length === 0) {
      if (!isGrant(event) || now >= (this.#delaysUntil ?? now)) return false
    } else if (event.kind === 'pong' || event.kind === 'registered') return false
    if (event.kind === 'closed') this.#delaysUntil = now
    // Such a grant would come with its loss. Its call ends with the session instead.
    if (event.kind === 'closed' && event.reason === 'revoked')
      this.#delayed = this.#delayed.filter((one) => !isGrant(one))
    this.#delayed.push(event)
    return true
  }

  /** The delayed events that need wait no longer. */
  takeDue(now: Instant): readonly SessionEvent[] {
    return this.#delayed.length > 0 && now >= (this.#delaysUntil ?? now)
      ? this.#delayed.splice(0)
      : NOTHING
  }

  deadline(): Instant | undefined {
    return this.#delayed.length > 0 ? this.#delaysUntil : undefined
  }
}

function isGrant(event: SessionEvent): boolean {
  return event.kind === 'completion' && event.outcome === 'granted'
}
