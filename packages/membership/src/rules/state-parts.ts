/** The parts of `State`. Each groups fields with the same lifetime. */
import type { Epoch, Incarnation, Instant, NodeName } from '@holdfast/primitives'
import type { ProcessId } from '../model/view.ts'

/** The lifecycle of this incarnation, in the order of its stages. */
export interface Lifecycle {
  readonly startedAt: Instant
  joining: Joining | undefined
  /** True once this process has had contact with the leader of an agreed view. */
  hasMetLeader: boolean
  /** True once the admin command `init` has allowed a bootstrap. */
  hasInit: boolean
  /** The epoch that admitted this process. */
  joined: Epoch | undefined
  /** The number of the last heartbeat that this process sent. */
  heartbeats: number
  /** The nonce of the last poll that this process has received, or 0: see `voter-poll.ts`. */
  polled: number
  /** Admin commands issued at this node and not yet answered, by number. */
  readonly orders: Map<number, string>
  /** What this process wants the views to say about it. */
  data: string | undefined
  /** The epoch at which a handover began, and when it ends or has ended. */
  handover: { readonly epoch: Epoch; readonly until: Instant } | undefined
  leaving: { readonly permanent: boolean } | undefined
  hasSentFinalLeave: boolean
  /** As `noExtensions` of the input `handed-over`. */
  leavesNoExtensions?: boolean
  ended: boolean
  /**
   * Why this process gave up its cluster for another one. Present until the other cluster's view is on the
   * disk.
   */
  moving: string | undefined
}

/** The state of this process while it asks for admission. */
interface Joining {
  readonly since: Instant
  /** Members from which a message has arrived since the first join request. */
  readonly heard: Set<NodeName>
  /** The node that another one named as the leader. */
  hint: NodeName | undefined
}

/** This process's own health: see `local-health.ts` and `disk-watch.ts`. */
export interface LocalHealth {
  lateness: number
  /** The state of the lease, as last reported. */
  leaseMood: 'none' | 'safe' | 'jeopardy'
  isQuorate: boolean
  /** True while a write takes so long that this process must not lead. */
  isDiskHung: boolean
}

/** What this process remembers of other nodes, from view to view. */
export interface Peers {
  readonly addresses: Map<NodeName, string>
  readonly evictions: Map<NodeName, Evictions>
  /** The last eviction of any name, and whether it soon followed another. */
  lastEviction?: { readonly at: Instant; readonly isInRow: boolean }
  /** When this process last learned that a view is active. */
  activatedAt?: Instant
  /** When each kind of message was last sent to each node: see `passesRateLimit`. */
  readonly told: Map<string, Instant>
  /** Voters whose last message came with another disk than the one in the view. */
  readonly otherDisks: Set<NodeName>
  /** The last process that asked for admission under the name of the leader, and when it first asked. */
  rival?: { readonly incarnation: Incarnation; readonly since: Instant }
}

/** How many recent evictions of one name this process has seen. */
interface Evictions {
  readonly count: number
  readonly last: Instant
}

/** The grounds for an eviction: see `evidence.ts`. */
export interface Evidence {
  readonly reports: Map<NodeName, Report>
  /** The instant from which each link between two members has been bad. */
  readonly badLinks: Map<string, Instant>
  /** Before this instant no peer is suspected. */
  judgeFrom: Instant
  /** Before this instant no member is evicted. */
  evictFrom: Instant
  /** True while the current input is a heartbeat that reports no suspect, or only concerns the table of tickets. */
  isRoutine: boolean
  /** Until then such an input starts no review, because the last one found a stable cluster. */
  stableUntil: Instant
}

export interface Report {
  readonly suspects: readonly NodeName[]
  readonly at: Instant
  readonly data?: string | undefined
  readonly isHandingOver?: boolean | undefined
}

/** What other processes have asked for the next view. Only a leader acts on it. */
export interface Pending {
  readonly joins: Map<NodeName, PendingJoin>
  readonly leaves: Map<NodeName, PendingLeave>
  readonly notes: Map<NodeName, PendingNotes>
  /** Admin commands, unparsed. */
  readonly orders: Map<NodeName, readonly string[]>
}

export interface PendingJoin {
  readonly process: ProcessId
  readonly role: 'member' | 'witness'
  readonly votes: number
  readonly weight: number
  readonly speaks: number
  readonly storageId: string | undefined
  readonly address: string
  readonly unheard: readonly NodeName[]
  readonly formerEra: number
  readonly data?: string | undefined
  readonly askedAt: Instant
  readonly since: Instant
}

export interface PendingLeave {
  readonly incarnation: Incarnation
  readonly stage: 'leaving' | 'goodbye'
  readonly permanent: boolean
}

/** The notes that a member wants in the next view. */
export interface PendingNotes {
  readonly number: number
  readonly texts: readonly string[]
}

/** See `notes.ts`. */
export interface Notes {
  /** Numbers the proposals of this process. */
  number: number
  own: OwnNotes | undefined
  /** The instant at which this process last learned a view with notes. */
  learnedAt: Instant | undefined
}

/** The notes that this process proposed and no view includes yet. */
export interface OwnNotes {
  readonly number: number
  /** The epoch at the proposal. Notes of earlier views with the same text do not count. */
  readonly since: Epoch
  readonly texts: readonly string[]
}

/** What a decided view has to wait for before it is active. */
export interface Waits {
  activation: Activation | undefined
  readonly fencings: Map<string, Fencing>
  /** Until this instant an evicted member (ghost) may hold a lease unknown to the current voters. */
  electorateChangedUntil: Instant
  /** Until this instant a lease may rest on the timing before the last change. */
  formerTimingUntil: Instant
}

/**
 * The pending activation of the latest view. The process that decided the view has this state, and so has a
 * later leader.
 */
export interface Activation {
  readonly since: Instant
  readonly installed: Set<string>
  /** The instant, by this clock, from which each ghost can act no longer. */
  readonly ghostsUntil: Map<string, Instant>
}

/** The state of the external fence's work on one ghost. */
interface Fencing {
  readonly ghost: ProcessId
  state: 'asked' | 'failed' | 'fenced' | 'fenced-with-clients'
  failures: number
  askAgainAt: Instant
}
