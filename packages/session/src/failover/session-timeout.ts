/**
 * Decides when a session asks to extend its lease to the session timeout (T2 and T3 in `failover.md`). Recovery waits
 * for each such session, so it asks only while it uses locks.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { NodeConnection } from '../connection/node-connection.ts'
import { RELAXED_PACE, slackUntil } from '../connection/session-lease.ts'
import type { FailoverOptions, FailoverOwner } from '../connection/types.ts'
import type { Event } from '../contract/session-types.ts'
import { TIMEOUT_MS_MAX } from '../model/limits.ts'
import type { SessionEvent } from '../model/messages.ts'

/** A session asks for so long after its last lock call. Later, its next one costs a ping. */
const IDLE_MS: Millis = 2_000
/** How long grants wait for the registration, which a silent member delays until its eviction. */
const REGISTER_MS: Millis = 250
const NOTHING: readonly SessionEvent[] = []

export class SessionTimeout {
  readonly timeoutMs: Millis
  /** False when no event waits, and none has to. */
  isDelaying = false
  readonly #isInUse: () => boolean
  readonly #owner: FailoverOwner
  #calledAt: Instant = -Infinity
  /** Set while the route is being registered. */
  #delaysUntil: Instant | undefined
  #delayed: SessionEvent[] = []

  /** `isInUse`: the session has locks, calls or links. */
  constructor(
    { limits, isEmbedded }: FailoverOptions,
    isInUse: () => boolean,
    owner: FailoverOwner,
  ) {
    // An embedded program stops with its node, so nobody need wait longer for it.
    this.timeoutMs = isEmbedded ? 0 : Math.min(limits.sessionTimeoutMs ?? Infinity, TIMEOUT_MS_MAX)
    this.#isInUse = isInUse
    this.#owner = owner
  }

  /** The pong then comes ahead of the grant. */
  beforeLockCall(conn: NodeConnection, now: Instant): void {
    this.#calledAt = now
    if (conn.timeoutMs === undefined && this.#mayAsk(conn)) this.#owner.ping(now)
  }

  /** An idle session pings before its next lock call, so until then its lease may be short. */
  beforePing(conn: NodeConnection, now: Instant): void {
    const isIdle = !this.#isInUse() && now >= this.#calledAt + IDLE_MS
    const mayAsk = this.#mayAsk(conn)
    conn.timeoutMs = mayAsk && !isIdle ? this.timeoutMs : undefined
    conn.lease.pace = mayAsk && (isIdle || now < slackUntil(conn.lease)) ? RELAXED_PACE : 1
  }

  #mayAsk({ attached }: NodeConnection): boolean {
    return this.timeoutMs > 0 && attached !== undefined
  }

  onPong({ offeredMs, extendedMs }: Event<'pong'>, conn: NodeConnection, now: Instant): void {
    this.#delaysUntil =
      offeredMs === undefined ? undefined : (this.#delaysUntil ?? now + REGISTER_MS)
    this.isDelaying ||= offeredMs !== undefined
    if (extendedMs !== undefined) this.#report(conn)
  }

  onRegistered(conn: NodeConnection): void {
    this.#delaysUntil = undefined
    conn.lease.onRegistered()
    this.#report(conn)
  }

  /** The replay repeats the calls whose answers were delayed. */
  onConfirmed(): void {
    this.#delaysUntil = undefined
    this.#delayed = []
  }

  #report({ lease }: NodeConnection): void {
    const { at, forMs } = lease.offer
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
    if (now < (this.#delaysUntil ?? now)) return NOTHING
    this.isDelaying = false
    return this.#delayed.splice(0)
  }

  deadline(): Instant | undefined {
    return this.#delayed.length > 0 ? this.#delaysUntil : undefined
  }
}

function isGrant(event: SessionEvent): boolean {
  return event.kind === 'completion' && event.outcome === 'granted'
}
