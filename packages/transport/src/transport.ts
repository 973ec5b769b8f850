/**
 * The transport contract: how bytes get from one process to another.
 *
 * A transport opens *channels*. A channel joins two processes that have told each other who they are, and
 * carries frames of bytes. A frame arrives whole and unchanged, or not at all. Frames may be lost, repeated or
 * reordered, and a channel may end at any time. The link adds order and exactly-once delivery above the
 * channel, so an adapter stays small.
 *
 * The rules for an adapter, which the conformance kit tests:
 *
 * 1. A channel delivers no event during a call to it, except during `receive`. The event comes later.
 * 2. No bytes of the other side can cause an exception here. They end one channel at most.
 * 3. All frames of an open channel come before its `onClose`, and none after it.
 * 4. Two dials between the same two processes make two channels, whichever process dialed.
 * 5. Queues are limited by `queuedBytesMax`: the one of frames to send, and the one of frames that wait for
 *    `receive`.
 * 6. A paused channel makes the other side wait. On a path that loses nothing, the queues on the way fill up.
 *    Then `send` of the other side returns `full`. An adapter has `pause`, `resume` and `queuedBytes`, or none
 *    of the three. All adapters of Holdfast have them.
 */
import type { Incarnation, Millis, NodeName } from '@holdfast/primitives'

/**
 * The role of a process. A *peer* takes part in the cluster. A *client* only uses it: it dials and never
 * listens. An adapter with credentials asks for different ones for each role, so that a client cannot act as a
 * peer.
 */
export type PeerRole = 'peer' | 'client'

/** Identifies a process. Two channels lead to the same process only if all fields are equal. */
export interface PeerIdentity {
  /** The cluster's name: 1 to 64 characters of `a-z A-Z 0-9 . _ -`. A channel never joins two clusters. */
  readonly cluster: string
  /** The name of the node. A client gives itself a name, which need not be unique. */
  readonly node: NodeName
  readonly incarnation: Incarnation
  readonly role: PeerRole
}

/** How large frames may be, and how much may wait. */
export interface TransportLimits {
  /**
   * The largest frame that `send` takes, in bytes. At least 1,024; default 524,288, because the view of a large
   * cluster is sent in one frame. Most frames have at most 65,536.
   */
  readonly frameBytesMax: number
  /** How many bytes may wait in one channel before `send` returns `full`. Default 8 MiB. */
  readonly queuedBytesMax: number
  /** The handshake timeout, in milliseconds. Default 3,000. */
  readonly handshakeMs: Millis
}

/** The address to dial, and the expected peer. */
export interface DialTarget {
  /** The address in the adapter's own form, such as `ws://127.0.0.1:7400`. */
  readonly address: string
  /** The expected name. A peer with another name is refused with `wrong-peer`. Default: any peer. */
  readonly node?: NodeName
}

/** What an adapter gives: a way to dial other processes, and to be dialed. */
export interface Transport {
  readonly local: PeerIdentity
  readonly limits: TransportLimits
  /**
   * Starts to accept channels. Resolves to the address that others dial. Call it once.
   *
   * Rejects with `TransportError` (`listen-failed`, `closed`), or with the signal's reason. A transport with
   * the role `client` always rejects with `listen-failed`.
   */
  listen(options?: { readonly signal?: AbortSignal }): Promise<string>
  /**
   * Opens a channel. Resolves when both sides know each other. A signal that aborts afterwards changes nothing.
   *
   * Rejects with the reason of an aborted signal, or with `TransportError`: `unreachable`, `handshake-timeout`,
   * `wrong-cluster`, `wrong-peer`, `refused`, `closed`. Where an absent process looks like a silent one,
   * `unreachable` becomes `handshake-timeout`.
   */
  dial(target: DialTarget, options?: { readonly signal?: AbortSignal }): Promise<Channel>
  /** Sets the function that gets each channel that another process opens. Call it before `listen`. */
  onChannel(accept: (channel: Channel) => void): void
  /**
   * Its listener and its open channels no longer keep the process alive. Without this method, a lock that outlasts
   * `cluster.close()` does.
   */
  unref?(): void
  /** Closes every channel, and accepts no more. Resolves when nothing is left open. Idempotent. */
  close(): Promise<void>
}

/** The result of `Channel.send`. */
export type SendResult = 'sent' | 'full' | 'refused'

/** An open connection to another process. */
export interface Channel {
  readonly remote: PeerIdentity
  /** True on the side that dialed. */
  readonly dialed: boolean
  /** The remote address, such as `10.0.0.9:51234`, for display. Absent when the adapter does not know it. */
  readonly from?: string
  /** True when the adapter knows that no tunnel or proxy is between the two sides. */
  readonly isDirect?: boolean
  /**
   * True when the adapter checks tokens itself and delivers each frame in order and exactly once, as ours do. Holdfast
   * then adds neither its proof of the token nor a link. Both ends must agree.
   */
  readonly isSecured?: boolean
  /** The listener's name for the token that the other side has shown. Absent when that token has no name. */
  readonly tokenName?: string | undefined
  /**
   * Sends one frame. Never throws and never waits. The caller must not change the bytes afterwards.
   *
   * - `sent`: the channel has taken the frame.
   * - `full`: the channel has taken the frame, but its queue is over the limit. Hold back until `onWritable`.
   * - `refused`: the channel has not taken the frame. The channel is closed, the frame is empty or too large,
   *   or the queue is over twice its limit.
   */
  send(frame: Uint8Array): SendResult
  /**
   * Sets the receiver of the channel's events. Earlier events are queued, and delivered in order. Call it once.
   */
  receive(events: ChannelEvents): void
  /** How many bytes `send` has taken that are still in this process. */
  readonly queuedBytes?: number
  /**
   * Stops reading, so no `onFrame` comes before `resume`. Frames wait, or are lost on a path that may lose
   * them. `onWritable` still comes. The end of the channel may come only after `resume`. Idempotent.
   */
  pause?: () => void
  /** Resumes reading. `close` does that, too. Idempotent. */
  resume?: () => void
  /**
   * Ends the channel now. Frames in flight may be lost. `onClose` follows exactly once on both sides, if the
   * other side lives. Idempotent.
   */
  close(reason?: string): void
}

/** The events that a channel delivers to its owner. */
export interface ChannelEvents {
  /**
   * A frame has arrived. It is a plain `Uint8Array`, not a `Buffer`, and its bytes belong to the receiver.
   * Never called after `onClose`.
   */
  onFrame(frame: Uint8Array): void
  /** The queue is below its limit again, after `send` returned `full`. */
  onWritable?(): void
  /** The channel has ended. Called exactly once. */
  onClose(reason: string): void
}
