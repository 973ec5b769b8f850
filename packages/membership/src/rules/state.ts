/**
 * The state shared by all handlers of one membership state machine, and helpers that read it or send
 * messages.
 */
import type { Epoch, Instant, NodeName } from '@holdfast/primitives'
import type { Random, TimerTable } from '@holdfast/primitives/internal'
import type { Ballot } from '../model/ballot.ts'
import { initialTiming } from '../model/given-timing.ts'
import { ADDRESSES_MAX } from '../model/limits.ts'
import type {
  AcceptedView,
  Destination,
  Envelope,
  MembershipMessage,
  MessageBody,
} from '../model/messages.ts'
import type { MembershipOptions } from '../model/options.ts'
import type { Electorate } from '../model/quorum.ts'
import type { MembershipTiming } from '../model/timing.ts'
import { isMember, isVoterOf, memberOf, type ProcessId, type View } from '../model/view.ts'
import type { Agreement, TimerName } from './agreement.ts'
import type { FailureDetector } from './failure-detector.ts'
import type { LeaseHolder } from './lease/holder.ts'
import type { Supporter } from './lease/supporter.ts'
import type { Outbox } from './outbox.ts'
import type {
  Evidence,
  Lifecycle,
  LocalHealth,
  Notes,
  Peers,
  Pending,
  Waits,
} from './state-parts.ts'

/** The state that a voter persists across restarts. A node without a disk has only a view. */
export interface DurableState {
  storageId: string | undefined
  promised: Ballot | undefined
  accepted: AcceptedView | undefined
  view: View | undefined
  formerEra?: number | undefined
}

export interface State {
  readonly options: MembershipOptions
  readonly self: ProcessId
  readonly agreement: Agreement<this>
  /** The timing of the newest view. */
  readonly timing: MembershipTiming
  readonly random: Random
  readonly out: Outbox
  readonly timers: TimerTable<TimerName>
  readonly memory: DurableState
  readonly supporter: Supporter
  readonly lease: LeaseHolder
  /** Monitors the members, by incarnation. */
  readonly members: FailureDetector
  /** Monitors the voters, by storage id: any incarnation may serve that disk. */
  readonly voters: FailureDetector
  readonly life: Lifecycle
  readonly condition: LocalHealth
  readonly peers: Peers
  readonly evidence: Evidence
  readonly pending: Pending
  readonly notes: Notes
  readonly waits: Waits
  now: Instant
  activeEpoch: Epoch
  leader: { readonly node: NodeName; readonly incarnation?: string | undefined } | undefined
}

export function epochOf(state: State): Epoch {
  return state.memory.view?.epoch ?? 0
}

/** The timing of the latest view. Before the first view, the configured timing. */
export function timingOf(options: MembershipOptions, { view }: DurableState): MembershipTiming {
  return view?.timing ?? initialTiming(options)
}

export function weightOf({ self }: MembershipOptions): number {
  return self.weight ?? 1
}

/** The nodes that grant leases, with their votes. */
export function electorateOf(state: State): Electorate {
  return state.agreement.electorate(state)
}

export function isLeader(state: State): boolean {
  return state.agreement.role(state) === 'leader'
}

/** True when this process may vote on the next view. */
export function isVoter(state: State): boolean {
  const { view, storageId } = state.memory
  if (view !== undefined) return isVoterOf(view, state.self.node, storageId)
  return state.options.genesis.some(({ node }) => node === state.self.node)
}

/**
 * True while a sole initial voter must not bootstrap. It cannot tell its first start from a lost disk, and no other
 * initial voter would stop it from starting a second cluster.
 */
export function awaitsInit(state: State): boolean {
  const { needsInit = false, genesis } = state.options
  const isSole = state.memory.view === undefined && genesis.length === 1 && isVoter(state)
  return needsInit && isSole && !state.life.hasInit
}

/** True while this incarnation is a member of the latest view. */
export function isSelfMember(state: State): boolean {
  const { view } = state.memory
  return view !== undefined && state.life.joined !== undefined && isMember(view, state.self)
}

/** True while the latest view gives this process the role that it requested: member, or voting witness. */
export function isAdmitted(state: State): boolean {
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
    ...(storageId === undefined ? {} : { storageId, polled: state.life.polled }),
  }
}

/**
 * The address of a node. While the node is unreachable, the view, the seeds and its last message may all be
 * out of date, so their addresses are tried in rotation, one per heartbeat.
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
  if (state.peers.addresses.size >= ADDRESSES_MAX && !state.peers.addresses.has(node)) return
  state.peers.addresses.set(node, address)
}

export function toMessage(state: State, body: MessageBody): MembershipMessage {
  return { ...envelopeOf(state), ...body }
}

export function send(state: State, node: NodeName, body: MessageBody): void {
  state.out.send(destination(state, node), toMessage(state, body))
}

/** Limits repeated messages: returns false when `what` was sent or reported less than `retryMs` ago. */
export function passesRateLimit(state: State, what: string): boolean {
  const before = state.peers.told.get(what)
  if (before !== undefined && state.now - before < state.timing.retryMs) return false
  if (state.peers.told.size >= ADDRESSES_MAX) state.peers.told.clear()
  state.peers.told.set(what, state.now)
  return true
}

/** Stops this incarnation on a fatal error. `reason` tells the operator why, and what to do. */
export function halt(state: State, reason: string): void {
  state.out.emit({ kind: 'halted', reason })
  end(state)
}

/** Ends this process as a participant: it does not act, vote or answer any more. */
export function end(state: State): void {
  state.life.ended = true
  state.lease.void()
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
  'register',
  'table',
]
