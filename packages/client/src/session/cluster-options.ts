/** The options of a `Cluster`, and the event that tells a program that its node leaves. */
import type { Millis, NodeName } from '@holdfast/primitives'
import type { ClientLimits, SessionPort } from '@holdfast/session'
import type { ConnectError } from '../base/errors.ts'
import type { OtherNodes } from './other-nodes.ts'
import type { SessionClock } from './session-driver.ts'

/** How a cluster object opens its sessions. */
export interface ClusterOptions {
  /**
   * Opens a port to a node: for a new session, a move or a spare connection. The signal ends the attempt. It is that of `connect`, or it
   * aborts when the program closes the cluster. A function that tries again tells `onFailed` of each failure.
   * With `isMoving` the locks of a session depend on a quick answer.
   */
  readonly openPort: (
    signal: AbortSignal | undefined,
    others?: ReadonlyMap<string, string>,
    onFailed?: (error: ConnectError) => void,
    isMoving?: boolean,
  ) => Promise<SessionPort>
  /** Learns further addresses from the status of a node. `openPort` gets them with their tokens. */
  readonly others?: OtherNodes
  /** The name of this program in lists of sessions and locks. Default: the name of its file. */
  readonly name?: string
  /** How many nodes `openPort` tries, one after the other. Default 1. */
  readonly portsMax?: number
  /**
   * Moves the session to another node when the connection breaks or the node fails or leaves. Locks stay, and waiting
   * requests keep their places. After the loss of a session the next call opens a new one. When several sessions end soon, the
   * client pauses between them, for up to 5 s. Default true.
   */
  readonly reconnect?: boolean
  /**
   * `acquire`, `acquireOrphan` and `convert` wait for `lock.backUp()`, for at most a second. So do `request`, the recipes and
   * web locks, which use these calls. Use it with a node that is alone, so that locks survive its crash. Default false.
   */
  readonly backUpFirst?: boolean
  /** Gets the error of a callback, because no caller could catch it. Default: a process warning. */
  readonly onCallbackError?: (error: unknown) => void
  /** How much a session may ask, and how long it waits. Each limit has its default. */
  readonly limits?: Partial<ClientLimits>
  /** Default: the clocks of this machine. */
  readonly clock?: SessionClock
}

/** A node that leaves the cluster. */
export interface LeavingNode {
  readonly node: NodeName
  /** How long the node keeps locks that cannot move to another node, in ms. */
  readonly forMs: Millis
}
