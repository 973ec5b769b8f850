/**
 * The observations (facts) about nodes and clients that are fed to the checkers, all in virtual time. A fact
 * has only plain values, so a test can write a history by hand.
 */

import type { Epoch, Incarnation, Instant, NodeId, NodeName } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import type { LockMode, LockRange, ValueBlock } from '@holdfast/session/internal'

/** One incarnation of a node. */
export interface Process {
  readonly node: NodeName
  readonly incarnation: Incarnation
}

export interface MemberFact extends Process {
  /** The node's numeric id in the cluster. */
  readonly id: NodeId
  readonly joined: Epoch
}

export interface InstalledFact {
  readonly at: Instant
  readonly process: Process
  readonly epoch: Epoch
  readonly members: readonly MemberFact[]
  /** The part of the view that all nodes must agree on, serialized. */
  readonly content: string
  /** The timeline of the store on which the view was decided. */
  readonly timeline?: string | undefined
}

/**
 * What a process's lease permits after a turn (one batch of inputs). Its own clock decides; the times are
 * converted to virtual time.
 */
export interface AuthorityFact {
  readonly at: Instant
  readonly process: Process
  readonly epoch: Epoch
  readonly members: readonly MemberFact[]
  /** A time at or before `at` means that the process lacks that right. */
  readonly mayContinueUntil: Instant
  readonly mayTakeOverUntil: Instant
}

export interface EndFact {
  readonly at: Instant
  readonly process: Process
}

/** A call that reaches a node. */
export interface CallFact {
  readonly at: Instant
  readonly process: Process
  readonly session: number
  readonly call: SessionCall
}

/** An event that leaves a node. */
export interface EventFact {
  readonly at: Instant
  readonly process: Process
  readonly session: number
  readonly event: SessionEvent
}

/** A session's lease as its client sees it. The expiry advances while the session lives. */
export interface SessionLease {
  /** In virtual time. When this time has passed, the client has declared its locks lost. */
  until: Instant
}

/** What a client believes about one of its locks. */
export interface Belief {
  readonly client: string
  readonly lock: number
  /** The full path: lockspace, ancestors and name. */
  readonly resource: string
  /** The explicit owner. Locks of one owner do not conflict with each other. */
  readonly owner: string | undefined
  readonly trust: SessionLease
  /** The range that the client may use; `undefined`: the whole resource. */
  range: LockRange | undefined
  /** The strongest mode that the client may use; `undefined`: none. */
  mode: LockMode | undefined
}

export interface GrantFact {
  readonly at: Instant
  readonly calledAt: Instant
  /** The belief has the mode that was just granted. */
  readonly belief: Belief
  /** The mode before the conversion; `undefined` for a new lock. */
  readonly before: LockMode | undefined
  /** The mode before a demotion, after which `before` is NL. */
  readonly demotedFrom?: LockMode | undefined
  readonly token: bigint | undefined
  /**
   * The fencing token of the last use that the client may make of the grant. Only a kept lock has more than one
   * use.
   */
  readonly lastToken?: bigint | undefined
  readonly value: ValueBlock | undefined
  /** True when the client adopted an orphan. */
  readonly adopted: boolean
}

/** A client requests a new lock that may wait in FIFO order. */
export interface RequestFact {
  readonly at: Instant
  readonly belief: Belief
  readonly mode: LockMode
  readonly range: LockRange | undefined
}

/** The client continues to use a lock after a failed call or a session failover. */
export interface KeptFact {
  readonly at: Instant
  readonly belief: Belief
  /** The fencing token in the completion of a failed call. */
  readonly token?: bigint | undefined
}

/** The session of a lock has ended, and the lock became an orphan. */
export interface OrphanFact {
  readonly at: Instant
  /** The belief about the orphan. It ends when the process that keeps the orphan loses its authority. */
  readonly belief: Belief
  /** The belief of the client whose session has ended. */
  readonly former: Belief
  /**
   * False when a call was in flight: then an observer cannot know the lock's mode, or whether it became an
   * orphan.
   */
  readonly certain: boolean
  readonly incarnation: Incarnation
}

/** A client has sent a call that may write the value block. */
export interface WriteFact {
  readonly belief: Belief
  readonly write: { readonly bytes: Uint8Array } | 'invalidate'
  /** What decides whether the value is written. For a conversion, the granted mode decides. */
  readonly depends: 'on nothing' | 'on the mode' | 'on the mode and a demotion'
}

/** The orphans that a purge drops: those that match all given fields. Each purge has an object of its own. */
export interface PurgeScope {
  readonly space?: string | undefined
  /** For the revocation of one orphan: its resource. Descendants match, too. */
  readonly resource?: string
  /** The id of the node whose sessions left the orphans. */
  readonly node?: NodeId | undefined
}

/** A client has lost a lock, because its session or the client itself has ended. */
export interface LossFact {
  readonly at: Instant
  readonly belief: Belief
  /** The mode that the client could use until now; `undefined` once it has sent an unlock. */
  readonly mode: LockMode | undefined
}

/** A lock in the tables of its holder's node. */
export interface CopyFact {
  readonly resource: string
  /** The parent resource; `undefined` for a root. */
  readonly above: string | undefined
  readonly session: number
  readonly lock: number
  readonly mode: LockMode
  readonly range: LockRange | undefined
  readonly owner: string | undefined
  readonly token?: bigint | undefined
  readonly orphan: boolean
  /** True for an orphan that stays. `orphan` is also true for each lock of a session that ends. */
  readonly stays?: boolean
  readonly unlocking: boolean
}

/** The sizes of a process's tables and queues, with their limits. */
export interface SizesFact {
  readonly process: Process
  readonly sizes: readonly { readonly what: string; readonly size: number; readonly max: number }[]
}

/** The tables of all processes that may act. */
export interface TablesFact {
  readonly tables: readonly { readonly process: Process; readonly copies: readonly CopyFact[] }[]
}

/** A lock that blocks a call, as read by the observer. */
export interface BlockerFact {
  readonly key: string
  readonly party: string
  /** The queue and the modes of the lock. */
  readonly state: string
  /** True when the lock blocks by its granted mode; false when it is only queued ahead of the call. */
  readonly held: boolean
  /** True when the deadlock search sees this lock as a blocker, too. */
  readonly certain: boolean
}

/** A queued call, as read by the observer. */
export interface WaitFact {
  /** The key of the lock. */
  readonly key: string
  readonly call: number
  readonly party: string
  /** True when the deadlock search sees that this call waits. */
  readonly searched: boolean
  readonly blockers: readonly BlockerFact[]
}

/** All calls that are queued at one master from this moment on. */
export interface WaitsFact {
  readonly at: Instant
  readonly process: Process
  readonly waits: readonly WaitFact[]
}

/** A master has ended a call because of a deadlock. The client will read the same reason. */
export interface DenialFact {
  readonly at: Instant
  readonly words: string
}

/**
 * From now on a client's lease depends on this node-side session (route): its first one, or one confirmed in
 * a failover.
 */
export interface RouteFact {
  readonly trust: SessionLease
  readonly session: number
}

/** A live node has no state left for a session, so it has freed the session's remaining locks. */
export interface ForgottenFact {
  readonly at: Instant
  readonly process: Process
  readonly session: number
}

/** A lock in the tables of its master. */
export interface MasteredFact {
  readonly session: number
  readonly lock: number
  readonly mode: LockMode | undefined
}

/** The tables of a whole cluster, while all members may act in one view and have recovered. */
export interface SettledFact {
  readonly at: Instant
  readonly mastered: readonly MasteredFact[]
  /** The sessions for which their own node has a record of a lock. Orphans do not count. */
  readonly holding: ReadonlySet<number>
}
