/** The public face of a node. Its declarations compile without the types of Node.js. */

import type { Cluster, ClusterOptions } from '@holdfast/client'
import type { NodeName } from '@holdfast/primitives'
import type { NodeStatus, SessionPort } from '@holdfast/session/internal'
import type { NodeTls } from '../options/options.ts'

/** A node that runs in this process. */
export interface Node extends AsyncDisposable {
  readonly name: NodeName
  /** The address that others dial. With a store and without `tls`, it is the one for programs on this machine. */
  readonly address: string
  /** The address of its health and metrics; `undefined` without the option `http`. */
  readonly httpAddress: string | undefined
  /**
   * Opens a session in this process. The cluster has the same calls as that of `connect()` in
   * `@holdfast/client`.
   */
  connect(options?: LocalConnectOptions): Promise<Cluster>
  /** The state of this node and of its cluster, as this node sees it. */
  status(): Promise<NodeStatus>
  /**
   * Graceful shutdown: stops the callbacks of `connect`'s clusters as their `close` would, hands over all work, leaves the cluster, and then resolves. With `permanent` (default
   * false) the node also gives up its vote; use that for a node that will not return. Leaving needs a quorum
   * and may block indefinitely, so apply a timeout and then call `close`. Give that timeout as `withinMs`,
   * and the node uses it to wait for programs that have yet to fail over.
   */
  leave(options?: { readonly permanent?: boolean; readonly withinMs?: number }): Promise<void>
  /**
   * Uses these certificates for new connections. Sessions and locks stay. Rejects with `NodeError` (`bad-options`),
   * and then keeps the old ones.
   */
  renewTls(tls: NodeTls): Promise<void>
  /**
   * Reads `accessFile` now, instead of within a second. Rejects with `NodeError` (`bad-options`), and then keeps the old
   * rights. Does nothing without that option.
   */
  reloadAccess(): Promise<void>
  /** Stops this node at once, like a crash, but notifies its sessions. Idempotent. */
  close(): Promise<void>
  /** Resolves when the node has stopped permanently: after `leave`, `close` or a fatal error. */
  readonly stopped: Promise<StartEnd>
}

/** The options of `node.connect`. */
export interface LocalConnectOptions
  extends Pick<
    ClusterOptions,
    'name' | 'reconnect' | 'onCallbackError' | 'detectDeadlocks' | 'trackWork'
  > {
  /**
   * Limits how long this program may block its event loop, in ms, as in `connect()`. Refused unless `embed`
   * runs the node in a worker thread. Default: no limit.
   */
  readonly mayBlockMs?: number
}

/** A node that can open the sessions of a cluster which its own `connect` has not made. */
export interface LocalNode extends Node {
  openPort(options?: LocalConnectOptions): Promise<SessionPort>
  /** The node and its open connections no longer keep the process alive. */
  unref(): void
}

/** Why a node stopped. `reason` is human-readable. */
export interface StartEnd {
  readonly why: 'left' | 'evicted' | 'halted' | 'closed'
  readonly reason: string
}
