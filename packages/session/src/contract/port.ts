/**
 * The interface between a client session and its node, with an in-process fast path for uncontended locks.
 */
import type { Instant } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '../model/messages.ts'

/** The fields of a request that a node can grant synchronously. */
export type PlainRequest = Pick<
  Extract<SessionCall, { readonly kind: 'request' }>,
  'lock' | 'resource' | 'mode' | 'notify' | 'label'
>

/**
 * Fast path that grants and frees locks synchronously, for a program in the node's own process. It works for
 * a name that no other session holds or wants. The result equals that of an ordinary call, only earlier,
 * because
 *
 * 1. the session lease is valid now, and the clock has not jumped (the client checks that first);
 * 2. the node holds its own lease now, and is not leaving;
 * 3. no input is queued at the node, so no other session has asked first;
 * 4. the event loop has run very recently, so the node is sending and receiving heartbeats;
 * 5. the lock engine has no other holder or waiter for the name, and no state for it.
 *
 * If any of these fails, nothing happens, and the client makes an ordinary call.
 */
export interface Shortcut {
  /**
   * The token, or `no-token` in a mode without one. `undefined` when the client has to make an ordinary
   * request.
   */
  grantNow(request: PlainRequest, now: Instant): bigint | 'no-token' | undefined
  /** False when the client has to make an ordinary unlock. */
  freeNow(lock: number, now: Instant): boolean
}

/**
 * The connection between a session and its node, in process or over a channel. Calls arrive in order, or the
 * port ends.
 */
export interface SessionPort {
  /** Present only in the node's own thread. */
  readonly shortcut?: Shortcut
  /** True when the node runs in this process, so the session has no other node. `shortcut` implies it. */
  readonly isEmbedded?: boolean
  /** False for a connection on loopback, without a tunnel or a proxy. */
  readonly mayBreak?: boolean
  /** The address that was dialed, if any. */
  readonly address?: string
  /** The process that has answered the dial. */
  readonly incarnation?: string
  /** Sends one call. Never throws. Does nothing after the end. */
  send(call: SessionCall): void
  /**
   * Sets the receiver of the node's events. Earlier events wait for it. Called once. No event comes during `send`.
   */
  receive(events: SessionPortEvents): void
  /** The connection no longer keeps the process alive. */
  unref?(): void
  /** Ends the session from this side, after the calls that were sent. Idempotent. */
  close(reason: string): void
}

/** The callbacks through which a port notifies its session. */
export interface SessionPortEvents {
  /** The node has sent events, in their order. */
  onEvents(events: readonly SessionEvent[]): void
  /** The port has ended. Called at most once, and never after `close`. */
  onClose(reason: string): void
}
