/** The agreed view: its members, voters, notes, and evicted members whose leases may still run (ghosts). */

import type { Epoch, Incarnation, Millis, NodeId, NodeName } from '@holdfast/primitives'
import type { StoreTiming } from './store-timing.ts'
import type { MembershipTiming } from './timing.ts'

/** A node in an agreed view. */
export interface ViewMember {
  readonly node: NodeName
  /** The numeric node id. It is stable for as long as the cluster remembers the name. */
  readonly id: NodeId
  readonly incarnation: Incarnation
  /** The epoch of the view that admitted this incarnation. */
  readonly joined: Epoch
  readonly address: string
  /**
   * The votes that the member asks for. It has a vote only while `voters` lists it with the same
   * `storageId`.
   */
  readonly votes: number
  /** The identity of its disk. Absent when the member has none; such a member never votes. */
  readonly storageId?: string
  /** The member's share of the work of the layer above, relative to the other members; 0 to 10. */
  readonly weight: number
  /** What the member has published about itself. It is opaque to membership. */
  readonly data?: string
  /** The newest version of the protocol that the member speaks. */
  readonly speaks: number
  /** True while the member hands over its work. It gets no new work. */
  readonly leaving: boolean
  /** True while an operator keeps new work from the member. */
  readonly drained?: boolean
  /**
   * With a store, if the member took over the slot of its previous incarnation: the epoch since which that
   * slot has been filled.
   */
  readonly since?: Epoch
}

/**
 * A node name that votes with a certain disk. A voter need not be a member: it may be a witness, or absent.
 */
export interface ViewVoter {
  readonly node: NodeName
  readonly storageId: string
  readonly votes: number
  readonly address: string
}

/** The voters of an earlier view, which was the last to have them. */
export type FormerVoters = Pick<View, 'epoch' | 'voters' | 'tieBreaker'>

/** A process that was evicted since the last active view, and may still have a lease. */
export interface Ghost {
  readonly node: NodeName
  readonly incarnation: Incarnation
  /** With a store: the epoch of the view that evicted it. One process may be evicted twice. */
  readonly epoch?: Epoch
  /** With a store: true when the next incarnation of its exclusive name has taken over its member slot. */
  readonly isReplaced?: boolean
  /** True when that incarnation waited out this one's lease grants before taking the slot. */
  readonly isOver?: boolean
  /** True when the process has not confirmed a failover of the store. It may act in a view that the store has lost. */
  readonly isUnconfirmed?: boolean
}

/** The parameters of a view that a store has decided. "Earlier views" are those from `lastActive` on. */
export interface StoreTerms extends StoreTiming {
  /** The number of members of the largest earlier view. */
  readonly widest: number
  /** The longest outage time of an earlier view; 0 when the writer has waited that long already. */
  readonly longestMs: Millis
  /** The longest outage time of an earlier view while a member was silent. Absent if one predates 0.5.0. */
  readonly shortMs?: Millis
  /** The store's timeline on which the view was decided. Absent when the store or a member tracks none. */
  readonly timeline?: string
  /** Present while no client can have an extended session lease: see `extension-note.ts`. */
  readonly noExtensions?: boolean
}

/** A short string from the layer above, agreed together with a view. It is opaque to membership. */
export interface ViewNote {
  /** The epoch of the view that introduced it. */
  readonly epoch: Epoch
  readonly text: string
}

/** The timing before the last change, under which leases may still be running. */
export interface FormerTiming {
  /** The epoch of the view that brought the change. */
  readonly epoch: Epoch
  readonly promiseMs: Millis
  readonly rho: number
  readonly graceMs?: Millis
  readonly sessionTimeoutMs?: Millis
}

/**
 * An agreed state of the cluster. At most one view is decided for each epoch, and a decided view never
 * changes. All lists are sorted by node name.
 */
export interface View {
  readonly clusterId: string
  readonly epoch: Epoch
  /**
   * The era's base: the wall clock (option `founded`) of the node that bootstrapped the cluster. It may
   * increase later: see `era.ts`. `founded + epoch` increases even after the loss of every disk.
   */
  readonly founded: number
  /**
   * The epoch of an earlier view that was active: `epoch - 1` if the proposer knew that view to be active,
   * and otherwise that view's own `lastActive`. So consecutive inactive views share the same value. A layer
   * above may rely on that, because a member may have skipped some of them.
   */
  readonly lastActive: Epoch
  readonly members: readonly ViewMember[]
  /** Empty when a store decides the views. */
  readonly voters: readonly ViewVoter[]
  /**
   * The voters before the last changes, newest first. Data of the layer above may not have left their disks yet. An
   * entry without voters stands for all older ones.
   */
  readonly formerVoters?: readonly FormerVoters[]
  /** Present when a store decides the views. */
  readonly store?: StoreTerms
  /** How many voters the cluster chooses at most. Absent: `VOTERS_DEFAULT`. */
  readonly votersMax?: number
  /**
   * The voter that wins an even split. An operator chooses it, and the choice stays when the node loses its
   * vote.
   */
  readonly tieBreaker?: NodeName
  /** The version of the protocol that all members speak in this view. */
  readonly protocol: number
  /** The timing that every process uses while this is its newest view. */
  readonly timing: MembershipTiming
  /** The timing before the last change. Absent when no lease can rest on it any more. */
  readonly former?: FormerTiming
  readonly ghosts: readonly Ghost[]
  /** The node id of each name, including departed nodes (up to a limit). */
  readonly names: readonly {
    readonly node: NodeName
    readonly id: NodeId
    /** The last address of the bootstrap node. Other names have none. */
    readonly address?: string
  }[]
  /** The highest node id ever assigned. Ids are never reused. */
  readonly lastId: NodeId
  /**
   * The notes of all views after `lastActive` up to this one, in that order. A process can have skipped only
   * views after `lastActive`, so each process that installs this view has every note. It may have seen some of
   * them before.
   */
  readonly notes: readonly ViewNote[]
  /** The ids of the clusters that this one has replaced. The newest comes first. */
  readonly replaces: readonly string[]
  /** The human-readable reason for this view. */
  readonly reason: string
}

/** One incarnation of a node. */
export interface ProcessId {
  readonly node: NodeName
  readonly incarnation: Incarnation
}

export function isSameProcess(a: ProcessId, b: ProcessId): boolean {
  return a.node === b.node && a.incarnation === b.incarnation
}

export function processKey(process: ProcessId): string {
  return `${process.node}/${process.incarnation}`
}

/** Each input looks up several members, and a list of members never changes. */
const indexes = new WeakMap<View['members'], ReadonlyMap<NodeName, ViewMember>>()

export function memberOf(view: View | undefined, node: NodeName): ViewMember | undefined {
  if (view === undefined) return undefined
  let index = indexes.get(view.members)
  if (index === undefined) {
    index = new Map(view.members.map((member) => [member.node, member]))
    indexes.set(view.members, index)
  }
  return index.get(node)
}

/** True when this incarnation is a member of the view. */
export function isMember(view: View, process: ProcessId): boolean {
  return memberOf(view, process.node)?.incarnation === process.incarnation
}

/**
 * True for a newly joined member: one that is not known to have been in an active view. False when that holds
 * for all members. The layer above gives it no work that others depend on, because it may be in a crash loop.
 */
export function isNewcomer({ members, lastActive }: View, member: ViewMember): boolean {
  return member.joined > lastActive && members.some(({ joined }) => joined <= lastActive)
}

export function isVoterOf(view: View, node: NodeName, storageId: string | undefined): boolean {
  return view.voters.some((voter) => voter.node === node && voter.storageId === storageId)
}

/** True when both views have the same voters, disks, votes and tie breaker. Addresses do not matter. */
export function isSameElectorate(a: View, b: View): boolean {
  return electorateText(a) === electorateText(b)
}

function electorateText(view: View): string {
  const voters = view.voters.map((voter) => `${voter.node}/${voter.storageId}/${voter.votes}`)
  return String([view.tieBreaker, ...voters.sort()])
}

/**
 * The id of the first member of the first view. The leader sends that node heartbeats even while it is
 * absent.
 */
export const BOOTSTRAP_NODE_ID = 1

export function byNode(a: { readonly node: NodeName }, b: { readonly node: NodeName }): number {
  if (a.node === b.node) return 0
  return a.node < b.node ? -1 : 1
}

export function voterNames(view: View): readonly NodeName[] {
  return view.voters.map(({ node }) => node)
}

/** True when the node is a member or a voter of the view. */
export function isPeer(view: View, node: string): boolean {
  return [...view.members, ...view.voters].some((peer) => peer.node === node)
}

/** Each process once, with no field but its identity. */
export function uniqueProcesses(all: readonly ProcessId[]): readonly ProcessId[] {
  const byKey = new Map(all.map((one) => [processKey(one), one]))
  return [...byKey.values()].map(({ node, incarnation }) => ({ node, incarnation }))
}
