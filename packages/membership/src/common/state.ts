/** The state of one membership machine, which all handlers share, and small functions that read it or send messages. */
import {
  defined,
  type Epoch,
  fnv1a,
  type Instant,
  type NodeName,
  type Random,
  type TimerTable,
} from '@holdfast/primitives'
import type { Ballot } from '../model/ballot.ts'
import type { DurableRecord } from '../model/durable-record.ts'
import type { FailureDetector } from './failure-detector.ts'
import type { LeaseHolder } from './lease/holder.ts'
import type { Supporter } from './lease/supporter.ts'
import { ADDRESS_BOOK_MAX, VOTERS_DEFAULT } from '../model/limits.ts'
import type {
  AcceptedView,
  Envelope,
  Introduction,
  MembershipMessage,
  MessageBody,
  Outstanding,
} from '../model/messages.ts'
import type { MembershipOptions } from '../model/options.ts'
import type { Destination, Outbox } from './outbox.ts'
import type { Electorate } from '../model/quorum.ts'
import { RECORD_FORMAT } from '../model/record-formats.ts'
import type {
  Condition,
  Election,
  Evidence,
  Life,
  Notes,
  Peers,
  Pending,
  Waits,
} from './state-parts.ts'
import type { Voice } from '../by-voters/substitutes.ts'
import { type MembershipTiming, TIMING_DEFAULT, timingText } from '../model/timing.ts'
import { isMember, isVoterOf, memberOf, type ProcessId, type View } from '../model/view.ts'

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
  readonly life: Life
  readonly condition: Condition
  readonly peers: Peers
  readonly evidence: Evidence
  readonly election: Election
  readonly pending: Pending
  readonly notes: Notes
  readonly waits: Waits
  now: Instant
  activeEpoch: Epoch
  leader: { readonly node: NodeName; readonly ballot: Ballot } | undefined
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
  return view !== undefined && state.life.joined !== undefined && isMember(view, state.self)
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
 * The address of a node. While this process does not hear the node, the view, the operator's list and the last message
 * may all be out of date. So they take turns, each for one heartbeat.
 */
export function destination(state: State, node: NodeName): Destination {
  const heard = state.peers.addresses.get(node)
  const isSilent = state.members.isSuspect(node) || state.voters.isSuspect(node)
  if (heard !== undefined && !isSilent) return { node, address: heard }
  const { view } = state.memory
  const isIt = (peer: { readonly node: NodeName }): boolean => peer.node === node
  const agreed = memberOf(view, node) ?? view?.voters.find(isIt) ?? view?.names.find(isIt)
  const listed = state.options.seeds.find(isIt)
  const known = new Set([heard, listed?.address, agreed?.address])
  const guesses = [...known].filter((guess) => guess !== undefined)
  return { node, address: guesses[state.life.heartbeats % guesses.length] ?? node }
}

export function learnAddress(state: State, node: NodeName, address: string): void {
  if (address === '' || node === state.self.node) return
  if (state.peers.addresses.size >= ADDRESS_BOOK_MAX && !state.peers.addresses.has(node)) return
  state.peers.addresses.set(node, address)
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
  state.out.save(defined<DurableRecord>({ format: RECORD_FORMAT, ...owner, ...rest }), state.now)
}

/** Limits repeated messages: returns false when `what` was sent or reported less than `retryMs` ago. */
export function mayTell(state: State, what: string): boolean {
  const before = state.peers.told.get(what)
  if (before !== undefined && state.now - before < state.timing.retryMs) return false
  if (state.peers.told.size >= ADDRESS_BOOK_MAX) state.peers.told.clear()
  state.peers.told.set(what, state.now)
  return true
}

/** Ends this process because it cannot go on. `reason` tells the operator why, and what to do. */
export function halt(state: State, reason: string): void {
  state.out.emit({ kind: 'halted', reason })
  end(state)
}

/** Ends this process as a participant: it does not act, vote or answer any more. */
export function end(state: State): void {
  state.life.ended = true
  state.lease.void()
  state.role.current = { kind: 'follower' }
  state.waits.activation = undefined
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
