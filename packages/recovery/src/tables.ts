import type { Epoch, Instant, NodeId, NodeName } from '@holdfast/primitives'
import type { Unchecked } from '@holdfast/primitives/internal'

/**
 * The part of a view that recovery needs.
 * `EngineView` has the same fields. Both exist, so that users can take either package without the other.
 */
export interface RecoveryView {
  readonly epoch: Epoch
  /** Higher in a cluster that was founded later. Only the tables use it. */
  readonly founded?: number
  /** The newest epoch that was known to be active when this view was proposed. Always give it. */
  readonly lastActive?: Unchecked<Epoch>
  /** @deprecated Use `lastActive`. Recovery takes either name, and gives the tables both. */
  readonly settled?: Unchecked<Epoch>
  readonly self: NodeId
  readonly members: readonly RecoveryMember[]
  /** Texts of the layers above that were agreed with the view. Only the tables use them. */
  readonly notes: readonly string[]
  /** Members that were evicted after `lastActive`. Only the tables use them. */
  readonly evicted?: readonly NodeId[]
}

/** A node of the view, as recovery needs it. */
export interface RecoveryMember {
  readonly id: NodeId
  /** The epoch of the view that admitted this start of the node. Another value means another process. */
  readonly joined: Epoch
  /** True when the member may master resources and keep a part of the directory. False while it leaves. */
  readonly eligible: boolean
  /** The member's share of the resources, relative to the other members. Only the tables use it. */
  readonly weight: number
  /** The name of the node, for people. */
  readonly name?: NodeName
}

/** A record that another node needs in the installed view. */
export interface TableTransfer {
  readonly to: NodeId
  readonly record: unknown
}

/** Some of the transfers of a node. */
export interface Portion {
  readonly transfers: readonly TableTransfer[]
  /** True when more records follow that must be sent before `resume`. Default false. */
  readonly hasMoreLocks?: boolean
  /** True when this was the last portion in the installed view. */
  readonly isOver: boolean
}

/**
 * What is left of a step that is too long for one turn; `undefined` when the step is over. Recovery calls
 * `next(now)` once in each turn, and nothing else of the tables until the end.
 */
export type Rest = Iterable<void, void, Instant> | undefined

/**
 * The lock tables of one node, as recovery drives them. Each call is synchronous and never throws. The lock
 * engine has this shape. Any other state that follows the membership may have it, too.
 */
export interface LockTables {
  /** Installs the view: stops the resources that the change touches, and no others. Sends nothing. */
  install(view: RecoveryView, now: Instant): Unchecked<Rest>
  /**
   * The records that other nodes, or this one, need in the installed view. The caller asks for a portion in
   * each turn until `isOver`, so tables can send millions of names. The records about calls and locks
   * that `resume` may send again come first: see `hasMoreLocks`.
   */
  transfers(): Unchecked<Portion>
  /** Sends pending calls again, each to the node that answers for it now. */
  resume(): Unchecked<Rest>
  /** Takes one record, once. The record may be from an older view (R5). */
  accept(from: NodeId, record: unknown): void
  /** Every member has sent its transfers for the installed view. May come more than once. */
  transfersDone?(): void
  /** The view is active: frees the locks of lost members on resources that did not move. */
  activate(now: Instant): Unchecked<Rest>
  /**
   * The view is active and every member has sent its transfers: opens the resources that this node took
   * over.
   */
  open(now: Instant): Unchecked<Rest>
}
