import type { Instant, Millis } from '@holdfast/primitives'
import type { OrOneByOne } from '../model/deprecated-types.ts'
import type { SessionCall, SessionEvent } from '../model/messages.ts'
import type { StandInNews } from './session-words.ts'

/** The fields of a request that a node can grant within the call. */
export type PlainRequest = Pick<
  Extract<SessionCall, { readonly kind: 'request' }>,
  'lock' | 'resource' | 'mode' | 'notify' | 'label'
>

/**
 * Grants and frees locks within the call, for a program in the node's own process. It works for a name that no
 * other session has or wants. The result is that of an ordinary call, only earlier, because
 *
 * 1. the session is trusted at this moment, and the clock has not jumped (the client checks that first);
 * 2. the node has its lease at this moment, and is not leaving;
 * 3. no input waits at the node, so no other session has asked before;
 * 4. the event loop had its turn a moment ago, so the node sends and hears heartbeats;
 * 5. the lock engine finds no other session that has or wants the name, and no state of it.
 *
 * When one of these does not hold, nothing happens, and the client makes an ordinary call.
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
  /** Present only in the node's own process. */
  readonly shortcut?: Shortcut
  /**
   * Returns what the stand-in of the program did since the last call, by the clock that shows `now`. Present only
   * when the connection has a thread of its own: see `mayBlockMs` of `connect`.
   */
  readNews?(now: Instant): Iterable<StandInNews>
  /**
   * How long the node keeps the session's locks when this port ends without a `close`, in ms. Default 0: the
   * port ends only with the program.
   */
  readonly outliveMs?: Millis
  /**
   * False when the connection ends only with the program or the node. Otherwise, with `outliveMs` 0, the locks end with
   * the connection, because its node may live and have freed them. Default true.
   */
  readonly mayBreak?: boolean
  /** True for a port that runs a lasting session, and so moves from connection to connection by itself. */
  readonly lasts?: boolean
  /** For such a port in another thread: further addresses, with their tokens. */
  setOthers?(tokens: ReadonlyMap<string, string>): void
  /** Sends one call. Never throws. Does nothing after the end. */
  send(call: SessionCall): void
  /**
   * Sets the receiver of the node's events. Earlier events wait for it. Called once. No event comes during `send`.
   */
  receive(events: SessionPortEvents): void
  /** Ends the session from this side, after the calls that were sent. Idempotent. */
  close(reason: string): void
}

/** What a port tells its session. */
export type SessionPortEvents = OrOneByOne<PortReceiver, SessionEvent>

interface PortReceiver {
  /** The node has sent events, in their order. */
  onEvents(events: readonly SessionEvent[]): void
  /** A port that lasts has got a promise. A port with `readNews` does not call this. */
  onNews?(news: StandInNews): void
  /** The port has ended. Called at most once, and never after `close`. `isOwn`: the port has ended the connection itself. */
  onClose(reason: string, isOwn?: boolean): void
}
