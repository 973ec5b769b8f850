import {
  defined,
  type Epoch,
  fnv1a,
  type Incarnation,
  type Instant,
  type NodeName,
  type Random,
  type TimerTable,
} from '@holdfast/primitives'
import type { Ballot } from './ballot.ts'
import type { DurableRecord } from './durable-record.ts'
import type { FailureDetector } from './failure-detector.ts'
import type { Voice } from './heirs.ts'
import type { LeaseHolder } from './lease/holder.ts'
import type { Supporter } from './lease/supporter.ts'
import { ADDRESS_BOOK_MAX, VOTERS_DEFAULT } from './limits.ts'
import type {
  AcceptedView,
  Envelope,
  Introduction,
  MembershipMessage,
  MessageBody,
  Outstanding,
} from './messages.ts'
import type { MembershipOptions } from './options.ts'
import type { Destination, Outbox } from './outbox.ts'
import type { Electorate } from './quorum.ts'
import { type MembershipTiming, TIMING_DEFAULT, timingText } from './timing.ts'
import { isMember, isVoterOf, memberOf, type ProcessId, type View } from './view.ts'

export type TimerName =
  | 'heartbeat'
  | 'election'
  | 'batch'
  | 'retry'
  | 'suspect'
  | 'ghosts'
  | 'fence'
  | 'join'
  | 'leave'
  | 'lease'
  | 'disk'

/** A voter's answer to `prepare` or `propose`. */
export interface Reply {
  readonly node: NodeName
  readonly process: ProcessId
  readonly receivedAt: Instant
  readonly outstanding: Outstanding
  readonly accepted: AcceptedView | undefined
  readonly introduction: Introduction | undefined
  readonly storageId: string
  readonly address: string
}

export interface Proposal {
  readonly view: View
  readonly accepts: Reply[]
}

/** The roles of an election, as in Raft. The ballot is for the epoch after the present view. */
export type Role =
  | { readonly kind: 'follower' }
  | { readonly kind: 'pre-candidate'; readonly ballot: Ballot; readonly granted: Voice[] }
  | { readonly kind: 'candidate'; readonly ballot: Ballot; readonly promises: Reply[] }
  | Leadership

export interface Leadership {
  readonly kind: 'leader'
  readonly ballot: Ballot
  proposal: Proposal | undefined
  /** The disks that have answered, and until when their answers count: see `roll-call.ts`. */
  rollCall?: { readonly disks: Set<string | undefined>; readonly until: Instant }
}

/**
 * The newest view on its way to activation. The process that decided the view has this state, and so has a
 * later leader.
 */
export interface Activation {
  readonly ballot: Ballot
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
  readonly askedAt: Instant
  readonly since: Instant
}

/** The state of this process while it asks for admission. */
export interface Joining {
  readonly since: Instant
  /** Members heard since the first request for admission. */
  readonly heard: Set<NodeName>
  /** The node that another one named as the leader. */
  hint: NodeName | undefined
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

/** The notes that this process proposed and no view has brought yet. */
export interface OwnNotes {
  readonly number: number
  /** The epoch at the proposal. Notes of earlier views with the same text do not count. */
  readonly since: Epoch
  readonly texts: readonly string[]
}

/** How many recent evictions of one name this process has seen. */
export interface Evictions {
  readonly count: number
  readonly last: Instant
}

export interface Report {
  readonly suspects: readonly NodeName[]
  readonly at: Instant
}

/** The part of the state that a restarted voter must find again. A node without a disk has a view only. */
export interface Memory {
  storageId: string | undefined
  promised: Ballot | undefined
  accepted: AcceptedView | undefined
  view: View | undefined
  formerEra?: number | undefined
}

export interface State {
  readonly options: MembershipOptions
  readonly self: ProcessId
  readonly role: { current: Role }
  /** The timing of the newest view. */
  readonly timing: MembershipTiming
  readonly founding: string
  readonly random: Random
  readonly out: Outbox
  readonly timers: TimerTable<TimerName>
  readonly memory: Memory
  readonly supporter: Supporter
  readonly lease: LeaseHolder
  /** Watches the members, each by its process. */
  readonly members: FailureDetector
  /** Watches the voters, each by its disk: any process may serve that disk. */
  readonly voters: FailureDetector
  readonly addresses: Map<NodeName, string>
  readonly reports: Map<NodeName, Report>
  /** The instant from which each link between two members has been bad. */
  readonly badLinks: Map<string, Instant>
  readonly pendingJoins: Map<NodeName, PendingJoin>
  readonly pendingLeaves: Map<NodeName, PendingLeave>
  readonly pendingNotes: Map<NodeName, PendingNotes>
  /** Orders that members sent for the next view, in words. */
  readonly pendingOrders: Map<NodeName, readonly string[]>
  /** Orders that operators gave this node and no view has answered, by their numbers. */
  readonly ownOrders: Map<number, string>
  readonly evictions: Map<NodeName, Evictions>
  /** The instant of the last message of each sort to each node: see `mayTell`. */
  readonly told: Map<string, Instant>
  /** Voters whose last message came with another disk than the one in the view. */
  readonly otherDisks: Set<NodeName>
  readonly startedAt: Instant
  now: Instant
  /** The epoch that admitted this process. */
  joined: Epoch | undefined
  activeEpoch: Epoch
  activation: Activation | undefined
  readonly fencings: Map<string, Fencing>
  leader: { readonly node: NodeName; readonly ballot: Ballot } | undefined
  leaderHeardAt: Instant | undefined
  /** True once this process has heard a leader of an agreed view. */
  hasMetLeader: boolean
  roundSeen: number
  sequence: number
  health: number
  /** Before this instant no peer is suspected. */
  judgeFrom: Instant
  /** Until this instant a ghost may have a lease that the present voters know nothing of. */
  electorateChangedUntil: Instant
  /** Until this instant a lease may rest on the timing before the last change. */
  formerTimingUntil: Instant
  leaving: { readonly permanent: boolean } | undefined
  saidGoodbye: boolean
  joining: Joining | undefined
  /** Numbers the proposals of notes. */
  notesNumber: number
  ownNotes: OwnNotes | undefined
  /** The instant at which this process last learned a view with notes. */
  notesAt: Instant | undefined
  /** The state of the lease, as last reported. */
  leaseMood: 'none' | 'safe' | 'jeopardy'
  isQuorate: boolean
  /** True while a write takes so long that this process must not lead. */
  isDiskHung: boolean
  ended: boolean
  /**
   * Why this process gave up its cluster for another one. Present until the other cluster's view is on the
   * disk.
   */
  moving: string | undefined
}

export function epochOf(state: State): Epoch {
  return state.memory.view?.epoch ?? 0
}

/** The timing of the newest view. Before the first view, the timing that the founders were started with. */
export function timingOf({ timing }: MembershipOptions, { view }: Memory): MembershipTiming {
  return view?.timing ?? timing ?? TIMING_DEFAULT
}

export function weightOf({ self }: MembershipOptions): number {
  return self.weight ?? 1
}

/** A fingerprint of the options that all first voters must have in common. */
export function foundingOf(options: MembershipOptions): string {
  const voters = options.genesis.map(({ node, votes }) => `${node}:${votes}`).sort()
  const { cluster, tieBreaker, votersMax = VOTERS_DEFAULT } = options
  const timing = timingText(options.timing ?? TIMING_DEFAULT)
  const text = String([cluster, tieBreaker, votersMax, timing, ...voters])
  return `${fnv1a(text).toString(16)}-${fnv1a(`2 ${text}`).toString(16)}`
}

/** The voters that decide the next view: those of the newest view, or the whole list of first voters. */
export function electorateOf(state: State): Electorate {
  const { view } = state.memory
  if (view === undefined) return { voters: state.options.genesis, unanimous: true }
  return view
}

/** True when this process may vote on the next view. */
export function isVoter(state: State): boolean {
  const { view, storageId } = state.memory
  if (view !== undefined) return isVoterOf(view, state.self.node, storageId)
  return state.options.genesis.some(({ node }) => node === state.self.node)
}

/** True when this node's name has a vote, be it for its present disk or for a lost one. */
export function hasVotingName(state: State): boolean {
  const { view, storageId } = state.memory
  if (view === undefined) return isVoter(state)
  return storageId !== undefined && view.voters.some(({ node }) => node === state.self.node)
}

/** True when the sender is one of the voters that decide the next view. */
export function isVoterMessage(state: State, from: NodeName, message: Envelope): boolean {
  const { view } = state.memory
  return view !== undefined && isVoterOf(view, from, message.storageId)
}

/** True while this start of the process is a member of the newest view. */
export function isSelfMember(state: State): boolean {
  const { view } = state.memory
  return view !== undefined && state.joined !== undefined && isMember(view, state.self)
}

/** True while the newest view gives this process the place that it asked for: a membership, or a vote. */
export function hasPlace(state: State): boolean {
  return isWitness(state) ? isVoter(state) && state.memory.view !== undefined : isSelfMember(state)
}

export function isWitness(state: State): boolean {
  return state.options.joinAs === 'witness'
}

/** The members and voters of a view, without this node. */
export function peersOf(view: View, self: NodeName): readonly NodeName[] {
  const names = [...view.members, ...view.voters].map(({ node }) => node)
  return [...new Set(names)].filter((node) => node !== self)
}

function envelopeOf(state: State): Envelope {
  const clusterId = state.memory.view?.clusterId
  const { storageId } = state.memory
  return {
    cluster: state.options.cluster,
    epoch: epochOf(state),
    address: state.options.self.address,
    ...(clusterId === undefined ? {} : { clusterId }),
    ...(storageId === undefined ? {} : { storageId }),
  }
}

/**
 * The address of a node. Until this process has heard the node, both the view and the operator's list may
 * be out of date. So each attempt takes one of the two at random.
 */
export function destination(state: State, node: NodeName): Destination {
  const heard = state.addresses.get(node)
  if (heard !== undefined) return { node, address: heard }
  const { view } = state.memory
  const isIt = (peer: { readonly node: NodeName }): boolean => peer.node === node
  const agreed = memberOf(view, node) ?? view?.voters.find(isIt) ?? view?.names.find(isIt)
  const listed = state.options.seeds.find(isIt)
  const guesses = [listed, agreed].flatMap((guess) => guess?.address ?? [])
  return { node, address: guesses.length === 0 ? node : state.random.pick(guesses) }
}

export function learnAddress(state: State, node: NodeName, address: string): void {
  if (address === '' || node === state.self.node) return
  if (state.addresses.size >= ADDRESS_BOOK_MAX && !state.addresses.has(node)) return
  state.addresses.set(node, address)
}

function toMessage(state: State, body: MessageBody): MembershipMessage {
  return { ...envelopeOf(state), ...body }
}

export function send(state: State, node: NodeName, body: MessageBody): void {
  state.out.send(destination(state, node), toMessage(state, body))
}

/** Sends the message once every record saved until now is on the disk. */
export function sendWhenStored(state: State, node: NodeName, body: MessageBody): void {
  state.out.sendWhenStored(destination(state, node), toMessage(state, body))
}

/** Saves what a voter must remember over a restart. */
export function save(state: State): void {
  const { storageId, ...rest } = state.memory
  if (storageId === undefined) return
  const owner = { cluster: state.options.cluster, node: state.self.node, storageId }
  state.out.save(defined<DurableRecord>({ format: 1, ...owner, ...rest }), state.now)
}

/** Limits repeated messages: returns false when `what` was sent or reported less than `retryMs` ago. */
export function mayTell(state: State, what: string): boolean {
  const before = state.told.get(what)
  if (before !== undefined && state.now - before < state.timing.retryMs) return false
  if (state.told.size >= ADDRESS_BOOK_MAX) state.told.clear()
  state.told.set(what, state.now)
  return true
}

/** Ends this process because it cannot go on. `reason` tells the operator why, and what to do. */
export function halt(state: State, reason: string): void {
  state.out.emit({ kind: 'halted', reason })
  end(state)
}

/** Ends this process as a participant: it does not act, vote or answer any more. */
export function end(state: State): void {
  state.ended = true
  state.lease.void()
  state.role.current = { kind: 'follower' }
  state.activation = undefined
  for (const timer of TIMERS) state.timers.clear(timer)
  state.out.close()
}

const TIMERS: readonly TimerName[] = [
  'heartbeat',
  'election',
  'batch',
  'retry',
  'suspect',
  'ghosts',
  'join',
  'leave',
  'lease',
  'disk',
  'fence',
]
