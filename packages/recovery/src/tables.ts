/** The interface through which recovery rebuilds a node's lock tables after a view change. */
import type { Epoch, Instant, NodeId, NodeName } from '@holdfast/primitives'

/**
 * The part of a view that recovery needs.
 * `EngineView` has the same fields. Both exist, so that users can take either package without the other.
 */
export interface RecoveryView {
  readonly epoch: Epoch
  /** The bootstrap timestamp: higher in a cluster that was bootstrapped later. Only the tables use it. */
  readonly founded?: number
  /** The newest epoch that was known to be active when this view was proposed. */
  readonly lastActive: Epoch
  readonly self: NodeId
  readonly members: readonly RecoveryMember[]
  /** Opaque strings from higher layers, agreed along with the view. Only the tables use them. */
  readonly notes: readonly string[]
  /** Members that were evicted after `lastActive`. Only the tables use them. */
  readonly evicted?: readonly NodeId[]
}

/** A node of the view, as recovery needs it. */
export interface RecoveryMember {
  readonly id: NodeId
  /**
   * The epoch of the view that admitted this incarnation of the node. A different value means a different
   * process.
   */
  readonly joined: Epoch
  /** True when the member may master resources and keep a part of the directory. False while it leaves. */
  readonly eligible: boolean
  /** The member's share of the resources, relative to the other members. Only the tables use it. */
  readonly weight: number
  /** The node's display name. */
  readonly name?: NodeName
}

/** A record that another node needs in the installed view. */
export interface TableTransfer {
  readonly to: NodeId
  readonly record: unknown
}

/** A chunk of a node's transfers. */
export interface Portion {
  readonly transfers: readonly TableTransfer[]
  /** True when more records follow that must be sent before `resume`. Default false. */
  readonly hasMoreLocks?: boolean
  /** True for the last chunk in the installed view. */
  readonly isOver: boolean
}

/**
 * The continuation of a step that is too long for one event-loop turn; `undefined` if the step has finished.
 * Recovery calls `next(now)` once per turn, and nothing else on the tables until it is done.
 */
export type Rest = Iterable<void, void, Instant> | undefined

/**
 * The lock tables of one node, as recovery drives them. Each call is synchronous and never throws. The lock
 * engine has this shape. Any other state that follows the membership may have it, too.
 */
export interface LockTables {
  /** Installs the view: stops the resources that the change touches, and no others. Sends nothing. */
  install(view: RecoveryView, now: Instant): Rest
  /**
   * The records that other nodes, or this one, need in the installed view. The caller fetches one chunk per
   * turn until `isOver`, so tables can send millions of names. Records of calls and locks that `resume` may
   * resend come first: see `hasMoreLocks`.
   */
  transfers(): Portion
  /** Resends pending calls, each to the node now responsible for it. */
  resume(): Rest
  /** Takes one record, once. The record may be from an older view (R5). */
  accept(from: NodeId, record: unknown): void
  /** Every member has sent its transfers for the installed view. May come more than once. */
  transfersDone?(): void
  /** The view is active: frees the locks of lost members on resources that did not move. */
  activate(now: Instant): Rest
  /**
   * The view is active and every member has sent its transfers: opens the resources that this node took
   * over.
   */
  open(now: Instant): Rest
}
