/** The options of a `Cluster`, and the event that tells a program that its node leaves. */
import type { Millis, NodeName } from '@holdfast/primitives'
import type { ClientLimits, SessionPort } from '@holdfast/session'
import type { ConnectError } from '../base/errors.ts'
import type { OtherNodes } from './other-nodes.ts'
import type { SessionClock } from './session-driver.ts'

/** How a cluster object opens its sessions. */
export interface ClusterOptions {
  /**
   * Opens a port to a node, for each new session. The signal ends the attempt. It is that of `connect`, or it
   * aborts when the program closes the cluster. A function that tries again tells `onFailed` of each failure.
   */
  readonly openPort: (
    signal: AbortSignal | undefined,
    others?: ReadonlyMap<string, string>,
    onFailed?: (error: ConnectError) => void,
  ) => Promise<SessionPort>
  /** Learns further addresses from the status of a node. `openPort` gets them with their tokens. */
  readonly others?: OtherNodes
  /** The name of this program in lists of sessions and locks. Default: the name of its file. */
  readonly name?: string
  /** How many nodes `openPort` tries, one after the other. Default 1. */
  readonly portsMax?: number
  /**
   * Opens a new session when the connection breaks or the node leaves. Locks and waiting requests move to it.
   * The requests keep their places in the queue, and lost locks stay lost. When several sessions end soon, the
   * client pauses between them, for up to 5 s. Default true.
   */
  readonly reconnect?: boolean
  /**
   * `acquire`, `acquireOrphan` and `convert` wait for the backup of their lock, for at most a second. So do `request`, the
   * recipes and web locks, which use these calls. A lock then survives the death of its node from the moment at which the
   * program gets it, but it costs several times as much. Default false; true with `mayBlockMs`, because a program gets no
   * backups while it blocks.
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
