/** The state that only the voters' protocol has. */
import { fnv1a, type Instant, type NodeName } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { Ballot } from '../model/ballot.ts'
import type { DurableRecord } from '../model/durable-record.ts'
import { VOTERS_DEFAULT } from '../model/limits.ts'
import type {
  AcceptedView,
  Envelope,
  Introduction,
  MessageBody,
  Outstanding,
} from '../model/messages.ts'
import type { MembershipOptions } from '../model/options.ts'
import { RECORD_FORMAT } from '../model/record-formats.ts'
import { TIMING_DEFAULT, timingText, withLegacyRho } from '../model/timing.ts'
import { isVoterOf, type ProcessId, type View } from '../model/view.ts'
import { destination, isVoter, type State, toMessage } from '../rules/state.ts'
import type { Responder } from './substitutes.ts'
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

/** The election roles, as in Raft. The ballot is for the epoch after the current view. */
export type Role =
  | { readonly kind: 'follower' }
  | { readonly kind: 'pre-candidate'; readonly ballot: Ballot; readonly granted: Responder[] }
  | { readonly kind: 'candidate'; readonly ballot: Ballot; readonly promises: Reply[] }
  | Leadership

export interface Leadership {
  readonly kind: 'leader'
  readonly ballot: Ballot
  proposal: Proposal | undefined
  poll?: Poll
}

/** The leader's check that the voters of `next` are alive: see `voter-poll.ts`. */
export interface Poll {
  readonly next: View
  readonly nonce: number
  /** The disks that have answered. Their answers count until `until`. */
  readonly disks: Set<string | undefined>
  readonly until: Instant
}

/** What this process has seen of leaders and their ballots. */
interface Election {
  leaderHeardAt: Instant | undefined
  roundSeen: number
  /** The ballot with which this process broadcasts a view that awaits activation. */
  committed?: Ballot
}

export interface VoterState extends State {
  readonly role: { current: Role }
  readonly election: Election
  readonly founding: string
}

/** A fingerprint of the options that all initial voters must share. */
export function bootstrapFingerprint(options: MembershipOptions): string {
  const voters = options.genesis.map(({ node, votes }) => `${node}:${votes}`).sort()
  const { cluster, tieBreaker, votersMax = VOTERS_DEFAULT } = options
  // As in 0.5.0, which an initial voter may run. All adopt the timing of the proposed first view.
  const timing = timingText(withLegacyRho(options.timing ?? TIMING_DEFAULT))
  const text = String([cluster, tieBreaker, votersMax, timing, ...voters])
  return `${fnv1a(text).toString(16)}-${fnv1a(`2 ${text}`).toString(16)}`
}

/** True when this node's name has a vote, whether for its current disk or a lost one. */
export function hasVotingName(state: VoterState): boolean {
  const { view, storageId } = state.memory
  if (view === undefined) return isVoter(state)
  return storageId !== undefined && view.voters.some(({ node }) => node === state.self.node)
}

/** Sends the message once every record saved until now is on the disk. */
export function sendWhenStored(state: VoterState, node: NodeName, body: MessageBody): void {
  state.out.sendWhenStored(destination(state, node), toMessage(state, body))
}

/** Saves what a voter must remember over a restart. */
export function save(state: VoterState): void {
  const { storageId, ...rest } = state.memory
  if (storageId === undefined) return
  const owner = { cluster: state.options.cluster, node: state.self.node, storageId }
  state.out.save(defined<DurableRecord>({ format: RECORD_FORMAT, ...owner, ...rest }), state.now)
}

/** True when the sender is one of the voters that decide the next view. */
export function isVoterMessage(state: VoterState, from: NodeName, message: Envelope): boolean {
  const { view } = state.memory
  return view !== undefined && isVoterOf(view, from, message.storageId)
}
