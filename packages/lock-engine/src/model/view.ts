import type { Epoch, NodeId, NodeName } from '@holdfast/primitives'

/** An agreed view, as far as the lock tables need it. */
export interface EngineView {
  readonly epoch: Epoch
  /**
   * The bootstrap timestamp, on which fencing tokens are based. Never decreases between views, and is higher
   * in a cluster of the same name that was bootstrapped later. Default 0.
   */
  readonly founded?: number
  /** `epoch - 1` when that view was known to be active, otherwise the `lastActive` of that view. */
  readonly lastActive: Epoch
  readonly self: NodeId
  readonly members: readonly EngineMember[]
  /**
   * The notes (strings agreed along with a view) of all views after `lastActive`, oldest first, so that a
   * member that skipped views misses none. Some notes remaster trees.
   */
  readonly notes: readonly string[]
  /**
   * Members that the views after `lastActive` removed, although they had not finished leaving. Only members that
   * were handing over need this: all other missing members count as lost anyway.
   */
  readonly evicted?: readonly NodeId[]
}

/** A node of the view, as the lock engine needs it. */
export interface EngineMember {
  readonly id: NodeId
  /** The epoch of the view that admitted this process. After a restart the node has another one. */
  readonly joined: Epoch
  /** True when the node may master resources and have a share of the directory. False while it hands over. */
  readonly eligible: boolean
  /**
   * The node's relative share of the directory, and how strongly it attracts trees; 0 to 10. With weight 0 it
   * indexes nothing, and masters nothing new.
   */
  readonly weight: number
  /** The node's name in reports. Default: `node` and its id. */
  readonly name?: NodeName
}

/** The master of a resource, and the view in which that node took it over (0: its directory node appointed it). */
export interface Mastery {
  readonly master: NodeId
  readonly takenOver: Epoch
}

/** True when the process that had this id in that epoch is a member of the view. */
export function isMemberSince({ members }: EngineView, node: NodeId, epoch: Epoch): boolean {
  return members.some(({ id, joined }) => id === node && joined <= epoch)
}
