/**
 * Finds the node to fail over to. An open connection serves before a new one, because a dial costs several round trips.
 *
 *     an open connection, or a dial ──► attach, ping ──► pong: the session may confirm
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { NodeConnection } from '../connection/node-connection.ts'
import { type NodeSearch, QUICK_TRIES } from '../connection/node-search.ts'
import { CATCH_UP_MS, SECOND_LOOK_MS } from '../connection/session-lease.ts'
import type { Put } from '../connection/types.ts'
import type { ClientLimits } from '../model/limits.ts'
import type { SessionEvent } from '../model/messages.ts'

export interface NextNodeContext {
  readonly limits: ClientLimits
  readonly put: Put
  readonly search: NodeSearch
  /** An embedded session has no other node, so it stays with one that leaves. */
  readonly isEmbedded: boolean
  current(): NodeConnection
  /** Reopens one of the session's connections, if any is fit. */
  takeOpen(now: Instant): NodeConnection | undefined
  /** Sends `attach` with the next number. */
  attach(conn: NodeConnection, now: Instant): void
}

/**
 * The first candidate's timeout, as a fraction of the lease. Each further one gets longer, because the
 * program itself may be slow.
 */
const ANSWER_PART = 3 / 10
/** The fraction of the candidate's first lease that must be left for the way of the `confirm`. */
const CONFIRM_PART = 1 / 10

export class NextNode {
  /** The candidate. */
  conn: NodeConnection | undefined
  isSearching = false
  readonly #search: NodeSearch
  readonly #context: NextNodeContext
  /** What the candidate waits for: its turn to attach, a pong, a last read of the sockets, or its next ping. */
  #awaits: 'attach' | 'pong' | 'read' | 'ping' = 'attach'
  #dueAt: Instant | undefined
  #timeOuts = 0

  constructor(context: NextNodeContext) {
    this.#context = context
    this.#search = context.search
  }

  /** True when the quick attempts are over. */
  get isBackingOff(): boolean {
    return this.#search.of(this).failures > QUICK_TRIES
  }

  /** Takes the step that is due. */
  watch(isWanted: boolean, now: Instant): void {
    if (isWanted !== this.isSearching) this.#begin(isWanted)
    if (this.conn !== undefined && !isWanted) this.drop(now)
    if (this.conn !== undefined && now >= (this.#dueAt ?? now)) this.#step(this.conn, now)
    if (this.conn === undefined && isWanted && this.#search.takeDial(this, now)) this.#find(now)
  }

  #begin(isSearching: boolean): void {
    this.isSearching = isSearching
    this.#timeOuts = 0
    this.#search.restart(this)
  }

  #find(now: Instant): void {
    const open = this.#context.takeOpen(now)
    if (open !== undefined) {
      this.#onFound(open)
      this.#step(open, now)
      return
    }
    // The current connection may be half-open, and its node the only one that takes the session.
    const from = !this.isBackingOff && { from: this.#context.current().number }
    this.#context.put({ kind: 'dial', ...from })
  }

  onDialed(connection: number): void {
    const { limits, put } = this.#context
    this.#onFound(new NodeConnection(connection, limits.guardMs, put))
  }

  #onFound(conn: NodeConnection): void {
    this.#search.of(this).isDialing = false
    this.conn = conn
    this.#await('attach', undefined)
  }

  onNotDialed(goesOn: boolean, now: Instant): void {
    this.#search.of(this).isDialing = goesOn
    this.#search.of(this).failures = Math.max(this.#search.of(this).failures, QUICK_TRIES)
    this.#pause(now)
  }

  #step(conn: NodeConnection, now: Instant): void {
    const awaits = this.#awaits
    // A program that has blocked fires its timers before it reads its sockets.
    if (awaits === 'pong') this.#await('read', now + SECOND_LOOK_MS)
    else if (awaits === 'read') {
      this.#timeOuts += 1
      this.drop(now)
    } else {
      this.#await('pong', now + this.#answerMs)
      if (awaits === 'attach') this.#context.attach(conn, now)
      conn.ping(now)
    }
  }

  #await(what: 'attach' | 'pong' | 'read' | 'ping', until: Instant | undefined): void {
    this.#awaits = what
    this.#dueAt = until
  }

  get #answerMs(): Millis {
    const { lastGrant, roundTripMs } = this.#context.current().lease
    const usualMs = Math.max((lastGrant?.authorityMs ?? 0) * ANSWER_PART, 9 * roundTripMs)
    return Math.min(this.#context.limits.openMs, 1 + usualMs * 2 ** this.#timeOuts)
  }

  /** Returns true when the node has granted a lease for the newest `attach`. */
  onEvent(conn: NodeConnection, event: SessionEvent, now: Instant): boolean {
    const { kind } = event
    if (kind === 'opened') conn.open(event, now)
    else if (kind === 'attached') conn.attached = event
    else if (kind === 'registered') conn.lease.onRegistered()
    else if (kind === 'leaving' || kind === 'staying') conn.isLeaving = kind === 'leaving'
    if (kind === 'closed' || (conn.isLeaving && !this.#context.isEmbedded)) this.drop(now)
    if (kind !== 'pong' || conn.onPong(event, now) === undefined) return false
    if (!conn.canGrant) this.drop(now)
    return this.conn?.attached !== undefined
  }

  /** The candidate's lease is too short so far. It grows with each heartbeat of its node. */
  askAgain(now: Instant): void {
    this.#await('ping', now + CATCH_UP_MS)
  }

  /** A node whose own lease is about to expire must not cost the session the time to find a better one. */
  isWorthFailover(next: NodeConnection, isEmpty: boolean, now: Instant): boolean {
    // The program has blocked since its ping. The node would end the route before the `confirm`, which stops the thread.
    const leftMs = next.lease.until - now
    if (!isEmpty && leftMs < (next.lease.lastGrant?.authorityMs ?? 0) * CONFIRM_PART) return false
    const { lease } = this.#context.current()
    const fullMs = lease.lastGrant?.authorityMs ?? 0
    // Without locks no deadline presses, so the session can try another node.
    const mayWait = isEmpty && this.#search.of(this).failures < QUICK_TRIES
    const knownMs = mayWait ? fullMs : Math.min(lease.baseUntil - now, fullMs)
    // The leases of two healthy nodes differ by a heartbeat and a ping at most, which is less than half.
    return this.#context.isEmbedded || (next.lease.lastGrant?.authorityMs ?? 0) > knownMs / 2
  }

  /** Hands the connection over to the session. */
  take(now: Instant): void {
    this.#search.onEnded(this, 'route', now)
    this.#search.of(this).foundAt = now
    this.conn = undefined
    this.#begin(false)
  }

  drop(now: Instant): void {
    this.conn?.hangUp({ close: true })
    this.conn = undefined
    this.#pause(now)
  }

  #pause(now: Instant): void {
    const { isLeaving, end } = this.#context.current()
    const mayLast = isLeaving && end === undefined && !this.#context.isEmbedded
    this.#search.onFailed(this, mayLast ? 'leave' : 'failover', now)
  }

  deadline(): Instant | undefined {
    if (this.conn !== undefined) return this.#dueAt
    return this.isSearching ? this.#search.dialAt(this) : undefined
  }
}
