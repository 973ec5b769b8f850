/** The options of a `Cluster`, and the event that tells a program that its node leaves. */
import type { Millis, NodeName } from '@holdfast/primitives'
import type { ClientLimits, SessionPort } from '@holdfast/session/internal'
import type { ConnectError } from '../base/errors.ts'
import type { SessionClock } from '../base/guarded-clock.ts'
import type { Seeker } from '../connection/dial-order.ts'
import type { Keepalive } from '../connection/keepalive-contract.ts'
import type { OtherNodes } from '../connection/node-discovery.ts'

/** How a cluster object opens its sessions. */
export interface ClusterOptions {
  /**
   * Opens a port to a node: for a new session or a failover. The signal aborts the
   * attempt: it is that of `connect`, or aborts when the program closes the cluster. An implementation that
   * retries reports each failure to `onFailed`. `isFailover` marks a failover, in which a session's locks
   * depend on a quick answer. `seeker` describes that session.
   */
  readonly openPort: (
    signal: AbortSignal | undefined,
    others?: ReadonlyMap<string, string>,
    onFailed?: (error: ConnectError) => void,
    isFailover?: boolean,
    seeker?: Seeker,
  ) => Promise<SessionPort>
  /**
   * Node discovery: learns further addresses from a node's status. `openPort` gets them with their access
   * tokens.
   */
  readonly others?: OtherNodes
  /** The name of this program in lists of sessions and locks. Default: that of its service or script. */
  readonly name?: string
  /** How many nodes `openPort` tries, one after the other. Default 1. */
  readonly portsMax?: number
  /**
   * Session failover: resumes the session on another node when the connection breaks or the node fails or
   * leaves. Locks are kept, and waiting requests keep their queue positions. After a session is lost, the
   * next call opens a new one. When several sessions end quickly, the client backs off for up to 5 s. Default
   * true.
   */
  readonly reconnect?: boolean
  /**
   * Ends deadlocks of nested calls: when callbacks of `request` or of a recipe await each other's locks, one of the
   * awaited calls rejects with `LockDeadlockError`. Default false: they wait until a timeout.
   *
   * That takes up to 2 s if async stack traces prove the waits. Any other call from a running callback whose promise
   * is used counts after 30 s. Give `noDeadlockWait` to background work that may wait so long for that callback.
   */
  readonly detectDeadlocks?: boolean
  /** @deprecated It has no effect: each callback has an async context. */
  readonly trackWork?: boolean
  /** Lets a thread renew the leases while the program blocks. `connect` sets it. */
  readonly keepalive?: Keepalive
  /** Gets the error of a callback, because no caller could catch it. Default: a process warning. */
  readonly onCallbackError?: (error: unknown) => void
  /** A session's limits and timeouts. Each has a default. */
  readonly limits?: Partial<ClientLimits>
  /** Default: the clocks of this machine. */
  readonly clock?: SessionClock
}

/** A node that leaves the cluster. */
export interface LeavingNode {
  readonly node: NodeName
  /** How long the node at least keeps locks that cannot fail over to another node, in ms. */
  readonly forMs: Millis
}
