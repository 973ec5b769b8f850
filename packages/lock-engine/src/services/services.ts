/** The services that the tables of one engine share, and their view of the cluster. */

import type { Epoch, Instant, NodeId } from '@holdfast/primitives'
import type { EngineLimits } from '../model/limits.ts'
import type { EngineEvent, SpaceAttributes } from '../model/messages.ts'
import type { ResourceKey, Root } from '../model/resource-key.ts'
import type { EngineView } from '../model/view.ts'
import type { DeadlockMessage } from '../protocol/deadlock-messages.ts'
import type { LockMessage } from '../protocol/lock-messages.ts'
import type { QueryMessage } from '../protocol/query-messages.ts'
import type { RouteMessage } from '../protocol/route-messages.ts'
import type { Capacity } from './capacity.ts'
import type { LockTimes } from './lock-times.ts'

/** A message from the engine of one node to that of another. */
export type EngineMessage = LockMessage | DeadlockMessage | QueryMessage | RouteMessage

/** Events for logs, metrics and traces. */
export type EngineFact =
  | { readonly kind: 'rejected'; readonly from: NodeId; readonly reason: string }
  | {
      readonly kind: 'taken-over'
      readonly key: ResourceKey
      /** For a batch of trees: their number. `key` is the first. */
      readonly count?: number
    }
  /** A call was failed as a deadlock victim; `words` describes the cycle. */
  | { readonly kind: 'deadlock'; readonly key: ResourceKey; readonly words: string }
  /** The node holds or masters so many locks that its failover would be slow. `full` of them are not compact. */
  | { readonly kind: 'many-locks'; readonly locks: number; readonly full: number }
  /** Fencing tokens run out after this many more views. No write mode is granted after that. */
  | { readonly kind: 'tokens-end'; readonly viewsLeft: number }

/** Time, limits, and the functions by which a table sends messages and events. */
export interface Services {
  readonly limits: EngineLimits
  readonly capacity: Capacity
  readonly times: LockTimes
  readonly now: Instant
  /** Runs a long job in chunks, starting immediately. */
  begin(job: Iterator<unknown>): void
  /** Sends to a node. A message to this node itself is handled after the current one. */
  send(to: NodeId, message: EngineMessage): void
  event(session: number, event: EngineEvent): void
  /**
   * False for a session that cannot fail over. With `to`, also announces the session's route to that node,
   * once.
   */
  hasRoute(session: number, to?: NodeId): boolean
  observe(fact: EngineFact): void
  /** See `LockEngine.watchOrphans`. */
  readonly onOrphanEnd?: ((session: number) => void) | undefined
}

/** What the tables read from the installed view and from the open lockspaces. */
export interface ClusterView {
  readonly view: EngineView
  /**
   * True when this node has finished recovering everything it took over. No transfer of the installed view is
   * in flight.
   */
  readonly isOpen: boolean
  directoryOf(root: Root): NodeId
  /** True when the node may become a master and has a share of the directory. That needs weight, too. */
  isCandidate(node: NodeId): boolean
  /** True when a newer view was installed before the view of that takeover was active. */
  isSuperseded(takenOver: Epoch): boolean
  attributesOf(key: ResourceKey): SpaceAttributes
}
