/** The state of a node and of its cluster, as that node sees it. */

import type { Epoch, Millis, NodeName } from '@holdfast/primitives'
import type { Program } from './session-report.ts'

/** What a node knows of itself and of the cluster. */
export interface NodeStatus {
  readonly node: NodeName
  /** The version of `@holdfast/node` that this node runs; `unknown` in a bundled program. */
  readonly release?: string
  /** `frozen`: the node is in the view but may not act, because no quorum supports it. A `witness` only votes. */
  readonly state: 'joining' | 'member' | 'frozen' | 'leaving' | 'witness'
  /** The epoch of the node's view; 0 while it is in none. */
  readonly epoch: Epoch
  /** True when every process of an earlier view has provably stopped. */
  readonly active: boolean
  /** The node that proposes views. Absent when this node knows none. */
  readonly leader?: NodeName
  readonly members: readonly MemberReport[]
  /** The witnesses that this node is in contact with. Absent when there are none. */
  readonly witnesses?: readonly WitnessReport[]
  readonly votes?: VoteCount
  /**
   * Voters that are unreachable from this node, or are not members. A joining node also lists others whose
   * answer it is waiting for.
   */
  readonly missing?: readonly MissingReport[]
  /**
   * Evicted nodes whose locks stay blocked until the fence has confirmed that they are stopped. Absent when there is
   * none, and without a fence.
   */
  readonly unfenced?: readonly NodeName[]
  /** Present while a recovery waits for sessions of lost nodes. */
  readonly awaited?: AwaitedSessions
  /** The members whose access files differ from that of this node. Absent when there is none. */
  readonly accessDiffers?: readonly NodeName[]
  /**
   * The agreed timing, in the syntax of `holdfast timing`: `default graceMs=5000`. Absent without a view.
   */
  readonly timing?: string
  /** The user who has asked, if that user may not read all lockspaces. Lists of locks and sessions then leave some out. */
  readonly limitedUser?: string
  /** Present when the cluster agrees on its views through a store. Each member then has one vote. */
  readonly store?: StoreReport
  /** What the self-checks of this node and of the others have found. Absent when all of them pass. */
  readonly impaired?: readonly Impairment[]
  /** Why this node grants nothing. Absent while it grants. */
  readonly trouble?: Trouble
}

/** Something that a node cannot do, although it runs and may still grant. */
export interface Impairment {
  readonly node: NodeName
  /** `disk`, `listener`, `store` or `capacity`. A later release may add others. */
  readonly what: string
  /** Follows the name of the node in a sentence: `cannot write to its disk: ...`. */
  readonly why: string
  /** The steps that an operator can take. */
  readonly help: string
}

/** The sessions that must fail over or time out before the names of their lost nodes are granted again. */
export interface AwaitedSessions {
  /** 0 when the cluster waits only for sessions that no member knows of, as after a restart of all nodes. */
  readonly count: number
  /** At most 16 of them, and only those that the user may see. */
  readonly sessions: readonly AwaitedSession[]
  /** Roughly how long until the last one times out. It counts down once the view is active. */
  readonly waitMs: Millis
}

/** A session that has not failed over yet. */
export interface AwaitedSession {
  readonly id: string
  /** The lost node that it has used. */
  readonly node: NodeName
  readonly program?: Program
}

/** The store of a cluster, as the node sees it. */
export interface StoreReport {
  /** A description of the store, without its password. */
  readonly name: string
  /** The age of the newest write that this node knows of. Absent when it knows of none. */
  readonly writeAgeMs?: number
  /** When the newest write is this old, the node grants nothing any more. */
  readonly outageMs: number
  /** Why the last request of this node has failed. */
  readonly failure?: string
  /** The silent nodes whose locks may still hold, and for how long. */
  readonly waitsFor?: readonly NodeName[]
  readonly waitMs?: number
}

/** A member of the view, as the node sees it. */
export interface MemberReport {
  readonly node: NodeName
  /** The numeric id that the cluster has assigned to the node. It is stable across restarts. */
  readonly id: number
  /** The epoch of the view that admitted this incarnation of the node. */
  readonly joined: Epoch
  readonly address: string
  readonly votes: number
  /**
   * `suspect`: the member has been silent for too long. `drained`: an operator has stopped it from taking new
   * work.
   */
  readonly state: 'member' | 'suspect' | 'leaving' | 'drained'
  /** The member's `release`. Absent until the member has reported it. */
  readonly release?: string
  /** The time since the last message of a suspect. */
  readonly silentMs?: Millis
  /** Only in a status with `counts`. Absent when the member has not answered. */
  readonly counts?: MemberCounts
}

/** What a member has counted as a master, since its start. */
export interface MemberCounts {
  /** How many new locks it has granted. */
  readonly grants: number
  /** The sum of the times that these locks were waited for. */
  readonly waitedMs: Millis
  /** How many orphans, hand-over tickets and `runOnce` markers it keeps now. Only for users who may read all. */
  readonly orphans?: number
}

/** A node that votes and has no locks. */
export interface WitnessReport {
  readonly node: NodeName
  readonly address: string
  readonly votes: number
}

/** The votes of the cluster, as this node counts them. */
export interface VoteCount {
  readonly heard: number
  /** How many votes make a quorum. With fewer, no node grants a lock. */
  readonly needed: number
  readonly total: number
  /** Fault tolerance: true when the cluster survives the loss of any one voter. */
  readonly spare: boolean
  /** How many nodes may vote. The others stand by. */
  readonly votersMax?: number
  /** The voter that wins an even split. Absent when there is none. */
  readonly tieBreaker?: NodeName
}

/** A node with votes that is not in the view. */
export interface MissingReport {
  readonly node: NodeName
  readonly address: string
  readonly votes: number
  /** The result of the last attempt to reach the node, or the node's own answer. */
  readonly answer: string
}

/** A human-readable explanation of why a node grants nothing. */
export interface Trouble {
  readonly why: string
  /** The steps that an operator can take. */
  readonly help: string
}
