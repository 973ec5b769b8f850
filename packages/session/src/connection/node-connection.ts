/**
 * One connection of a session to a node, with its lease and flow control.
 *
 * A burst of calls would delay the pongs, and the client would suspect the node. So only a window of calls
 * may be sent but unread. The node answers pings in order, so each pong acknowledges the calls before its
 * ping. A call that is waiting for its lock has been read, and delays no other.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { Event, Opened } from '../contract/session-types.ts'
import type { PingReport, SessionCall, SessionEvent } from '../model/messages.ts'
import { SessionLease } from './session-lease.ts'
import { OWN_CALL, type Put } from './types.ts'

/** More calls than a fast network carries while an answer is in flight. */
export const AHEAD_MAX = 4_096
const WINDOW_MIN = 1_024
/** How much each timely pong widens the window. Little, because a full GC slows a node again and again. */
const WINDOW_STEP = 8
/** A ping follows each quarter, so that its answer comes before the window is full. */
const PINGS_PER_WINDOW = 4
/** How long a ping may queue behind calls, as a fraction of the lease. After a third, the node is suspected. */
const DELAY_PART = 1 / 8

export class NodeConnection {
  /** The driver's number for the connection. */
  readonly number: number
  readonly lease: SessionLease
  opened: Opened | undefined
  /** Absent when the session cannot fail over from this connection. */
  attached: Event<'attached'> | undefined
  isLeaving = false
  /** True once the node has shown that it is newer than 0.5.0. */
  isCurrent = false
  /** True if deadlock detection has to merge this connection with the session's others. Each ping says so. */
  isJoint = false
  /** True when the last pong has granted a lease. */
  canGrant = false
  /** As in the last pong. */
  isRecovering = false
  /** The session timeout that pings ask for, if any. */
  timeoutMs: Millis | undefined
  /** For a side connection: the route whose lease its pings renew (C9). */
  renews: { readonly session: string; readonly secret: string } | undefined
  /** Why the connection has ended. */
  end: string | undefined
  /** How many calls may be unread. It narrows while the node is slow. */
  window: number = AHEAD_MAX
  readonly #put: Put
  /** How many calls the node may not have read yet. */
  unread = 0
  /** How many calls were sent, and how many before the last ping. */
  #sent = 0
  #pinged = 0
  /** How many `reopened` are still to come. */
  #reopenings = 0

  constructor(number: number, guardMs: Millis, put: Put) {
    this.number = number
    this.lease = new SessionLease(guardMs)
    this.#put = put
  }

  open(opened: Opened, now: Instant): void {
    this.opened = opened
    this.lease.begin(opened.leaseMs, now)
  }

  /** Ends this connection's part in its route, and returns the same socket as a new connection. */
  reopen(guardMs: Millis = 0): NodeConnection {
    const next = new NodeConnection(this.number, guardMs, this.#put)
    next.isCurrent = this.isCurrent
    next.#reopenings = this.#reopenings + 1
    this.send({ kind: 'reopen', call: OWN_CALL })
    this.end ??= 'the session has lost a link'
    return next
  }

  /** False for an event from before `reopen`. */
  admits({ kind }: SessionEvent): boolean {
    if (this.#reopenings === 0) return true
    if (kind === 'reopened') this.#reopenings -= 1
    return false
  }

  send(call: SessionCall): void {
    if (this.end === undefined) this.#put({ kind: 'send', connection: this.number, call })
  }

  /** Counts sent calls. Returns true when they need a ping. */
  count(calls: number): boolean {
    this.#sent += calls
    this.unread += calls
    return this.#sent - this.#pinged >= this.window / PINGS_PER_WINDOW
  }

  ping(now: Instant, call: number = OWN_CALL, report?: PingReport): void {
    if (this.end !== undefined) return
    // Round down, because a later send time would extend the lease.
    const sent = Math.floor(now)
    this.#pinged = this.#sent
    this.lease.asked({ call, at: sent, after: this.#sent, unread: this.unread })
    const { timeoutMs, renews, isJoint } = this
    this.send({
      kind: 'ping',
      call,
      sent,
      ...(isJoint && { isJoint }),
      ...report,
      ...(timeoutMs && { timeoutMs }),
      ...(renews && { renews }),
    })
  }

  /** Returns when the ping was sent, or `undefined` for a pong that answers none. */
  onPong(pong: Event<'pong'>, now: Instant): Instant | undefined {
    this.isCurrent ||= pong.epoch !== undefined || (pong.version ?? 0) >= 9
    const ping = this.lease.answered(pong, now)
    if (ping === undefined) return undefined
    this.unread = Math.min(this.unread, this.#sent - ping.after)
    this.canGrant = pong.authorityMs > 0
    this.isRecovering = pong.isRecovering === true
    this.#resize(ping.unread, now - ping.at)
    return ping.at
  }

  /** Fits the window to the rate at which the node has read the calls before a ping. */
  #resize(calls: number, tookMs: Millis): void {
    const grantedMs = this.lease.lastGrant?.authorityMs ?? Infinity
    const targetMs = Math.min(grantedMs, this.opened?.leaseMs ?? Infinity) * DELAY_PART
    if (tookMs <= targetMs) this.window = Math.min(AHEAD_MAX, this.window + WINDOW_STEP)
    // Fewer calls do not explain the delay.
    else if (calls > WINDOW_MIN) {
      const inTime = Math.floor((calls * targetMs) / tookMs)
      this.window = Math.max(WINDOW_MIN, Math.min(this.window, inTime))
    }
  }

  sendClose(isLoss = false): void {
    this.send({ kind: 'close', call: OWN_CALL, ...(isLoss && { isLoss }) })
  }

  /** With `close` the node need not wait for the session lease to expire. */
  hangUp({ close, isLoss }: { readonly close: boolean; readonly isLoss?: boolean }): void {
    if (close) this.sendClose(isLoss)
    if (this.end === undefined) this.#put({ kind: 'hang-up', connection: this.number })
    this.end ??= 'the client has closed the connection'
  }
}
