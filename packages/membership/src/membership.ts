/**
 * The membership state machine. This file dispatches inputs and timers to their handlers.
 *
 *     `model/`       views, messages, options and their validation
 *     `rules/`       heartbeats, leases, admission and activation
 *     `by-voters/`   agreement on views by Paxos
 *     `by-store/`    agreement on views through one record in an external store
 *
 * `rules/agreement.ts` is the interface to the two agreement backends. A view change passes through these
 * common rules:
 *
 *     `failure-detector.ts`, `evidence.ts`     the leader decides which members to evict
 *     `proposal-batching.ts`, `next-view.ts`   the leader plans and proposes the next view
 *     `installation.ts`                        each process installs the decided view
 *     `activation.ts`                          the view becomes active once evicted members have stopped
 */

import {
  createRandom,
  type Epoch,
  type Instant,
  type Machine,
  type Millis,
} from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'
import { startByStore } from './by-store/by-store.ts'
import { startByVoters } from './by-voters/start.ts'
import type { AttachmentPort } from './model/attachment.ts'
import { initialTiming } from './model/given-timing.ts'
import type { MembershipInput } from './model/inputs.ts'
import type { MembershipOptions } from './model/options.ts'
import type { MembershipOutput } from './model/outputs.ts'
import type { MembershipTiming } from './model/timing.ts'
import type { View, ViewMember } from './model/view.ts'
import { onFenced, tryActivate } from './rules/activation.ts'
import { forwardCommands, onAdminCommand } from './rules/admin-commands.ts'
import { dropStaleJoins, onReached, requestJoin } from './rules/admission.ts'
import { compareGivenTiming } from './rules/agreed-timing.ts'
import type { TimerName } from './rules/agreement.ts'
import {
  onHandedOver,
  onHandOver,
  onHandoverTimeout,
  onLeave,
  requestLeave,
} from './rules/departure.ts'
import { onFenceFailed, retryFence } from './rules/fencing.ts'
import { sendHeartbeats } from './rules/heartbeat.ts'
import {
  isEvictionUrgent,
  judgePeers,
  noteLateness,
  onClockJumped,
  reportLease,
} from './rules/local-health.ts'
import { onPublish } from './rules/member-data.ts'
import { onProposeNotes, sendNotes } from './rules/notes.ts'
import { checkQuorum, onBatch } from './rules/proposal-batching.ts'
import { compareProtocol } from './rules/protocol.ts'
import { explainQuorum, type QuorumReport } from './rules/quorum-report.ts'
import { onReceived } from './rules/receive.ts'
import { epochOf, isSelfMember, isWitness, type State } from './rules/state.ts'
import { type MembershipStatus, statusOf } from './rules/status.ts'

/**
 * The membership state machine of one process: determines which nodes are in the cluster, and whether this
 * one may act.
 */
export interface Membership extends Machine<MembershipInput, MembershipOutput> {
  /** The installed view; `undefined` while this process is neither a member nor a witness. */
  readonly view: View | undefined
  /** The newest epoch known to be active. */
  readonly activeEpoch: Epoch
  /** The timing in effect. Once this process has a view, it is the cluster's agreed timing. */
  readonly timing: MembershipTiming
  /** True while this process may continue its work as a member: its lease is valid. */
  mayContinue(now: Instant): boolean
  /**
   * True while this process may also take over the work of others: its lease is valid and its view is
   * active.
   */
  mayTakeOver(now: Instant): boolean
  /** How long `mayContinue` stays true without further messages; 0 when it is false. */
  leaseRemaining(now: Instant): Millis
  /** False once a member has missed two heartbeats, which is well before it can be evicted. */
  hearsAll(now: Instant): boolean
  /** Which votes are there, which are missing, and how many are needed. */
  explainQuorum(): QuorumReport
  /** The members as this node sees them. */
  status(now: Instant): MembershipStatus
  /** Access to the items in the store's record. `undefined` without a store, and before the first input. */
  attachment?(): AttachmentPort | undefined
  /** No extended session lease of this member may run past this instant. Infinity with voters. */
  extensionLimit(): Instant
  /**
   * While `mayTakeOver` is true: when the extended session leases of a former member end, if this process had a view
   * without it at `goneAt`. Infinity if membership knows no bound.
   */
  extensionsEndAt(goneAt: Instant): Instant
}

/** More rounds of loopback messages than this for one input mean that two handlers are in an endless loop. */
const LOOPBACK_TURNS_MAX = 64

/** Creates the membership state machine for one incarnation of a node. */
export function createMembership(options: MembershipOptions): Membership {
  return new MembershipMachine(options)
}

class MembershipMachine implements Membership {
  readonly #options: MembershipOptions
  /** Absent before the first input. */
  #state: State | undefined

  constructor(options: MembershipOptions) {
    this.#options = options
  }

  handle(input: MembershipInput, now: Instant): void {
    this.#state ??= startState(this.#options, now)
    if (this.#state.life.ended) this.#state.agreement.take(this.#state, input)
    else step(this.#state, input, now)
  }

  drain(): readonly MembershipOutput[] {
    return this.#state?.out.drain() ?? []
  }

  deadline(): Instant | undefined {
    return this.#state === undefined ? 0 : this.#state.timers.next()
  }

  get view(): View | undefined {
    const started = this.#state
    if (started === undefined) return undefined
    const { view } = started.memory
    return view && (isSelfMember(started) || isWitness(started)) ? view : undefined
  }

  get activeEpoch(): Epoch {
    return this.#state?.activeEpoch ?? 0
  }

  get timing(): MembershipTiming {
    return this.#state?.timing ?? initialTiming(this.#options)
  }

  mayContinue(now: Instant): boolean {
    const started = this.#state
    if (started === undefined || started.life.ended || started.life.hasSentFinalLeave) return false
    if (now >= (started.life.handover?.until ?? Infinity)) return false
    const { until } = started.lease
    if (until === undefined || now >= until || !isSelfMember(started)) return false
    // A process must not act once it learns that a newer view is active, because that view may have evicted
    // it.
    return started.activeEpoch <= epochOf(started)
  }

  mayTakeOver(now: Instant): boolean {
    const started = this.#state
    return (
      this.mayContinue(now) && started !== undefined && started.activeEpoch === epochOf(started)
    )
  }

  leaseRemaining(now: Instant): Millis {
    const { lease, life } = this.#state ?? {}
    const until = Math.min(lease?.until ?? now, life?.handover?.until ?? Infinity)
    return this.mayContinue(now) ? until - now : 0
  }

  hearsAll(now: Instant): boolean {
    const [members, limitMs] = [this.#state?.members, 2 * this.timing.heartbeatMs]
    const isHeard = ({ node }: ViewMember): boolean =>
      !members?.isSuspect(node) && (members?.silentMs(node, now) ?? 0) <= limitMs
    return this.view?.members.every(isHeard) ?? false
  }

  explainQuorum(): QuorumReport {
    return explainQuorum(this.#state ?? stateBeforeStart(this.#options))
  }

  status(now: Instant): MembershipStatus {
    return statusOf(this.#state ?? stateBeforeStart(this.#options), now)
  }

  attachment(): AttachmentPort | undefined {
    return this.#state?.agreement.attachment?.(this.#state)
  }

  extensionLimit(): Instant {
    const [state, view] = [this.#state, this.view]
    return (view && state?.agreement.extensionLimit?.(state, view)) ?? Infinity
  }

  extensionsEndAt(goneAt: Instant): Instant {
    const [state, view] = [this.#state, this.view]
    return (view && state?.agreement.extensionsEndAt?.(state, view, goneAt)) ?? Infinity
  }
}

function startState(options: MembershipOptions, now: Instant): State {
  return options.store === undefined ? startByVoters(options, now) : startByStore(options, now)
}

/** The state to report before the first input. It must not consume the state machine's random numbers. */
function stateBeforeStart(options: MembershipOptions): State {
  return startState({ ...options, random: createRandom('unborn') }, 0)
}

function step(state: State, input: MembershipInput, now: Instant): void {
  invariant(now >= state.now, 'instants given to a machine do not fall')
  const ranAt = state.now
  state.now = now
  state.evidence.isRoutine = false
  noteLateness(state, ranAt)
  take(state, input)
  takeOwnMessages(state)
  if (!state.life.ended) compareWithCluster(state)
  if (state.life.ended) return
  state.agreement.watch(state)
  takeOwnMessages(state)
  if (!state.life.ended) reportLease(state)
}

/**
 * Halts a process whose protocol or timing is incompatible with its cluster, with advice for the operator.
 */
function compareWithCluster(state: State): void {
  const { view } = state.memory
  if (view === undefined) return
  compareProtocol(state, view)
  if (!state.life.ended) compareGivenTiming(state)
}

/** Handles the messages of this node to itself at once. */
function takeOwnMessages(state: State): void {
  for (let turn = 0; ; turn += 1) {
    invariant(turn < LOOPBACK_TURNS_MAX, 'messages of a node to itself come to an end')
    const messages = state.out.takeLoopback()
    if (messages.length === 0) return
    for (const message of messages) if (!state.life.ended) onReceived(state, state.self, message)
  }
}

function take(state: State, input: MembershipInput): void {
  switch (input.kind) {
    case 'tick':
      onTick(state)
      break
    case 'received':
      onReceived(state, input.from, input.message)
      break
    case 'reached':
      onReached(state, input.node)
      break
    case 'leave':
      onLeave(state, input.permanent ?? false)
      break
    case 'handed-over':
      state.life.leavesNoExtensions = input.noExtensions === true
      onHandedOver(state)
      break
    case 'hand-over':
      onHandOver(state, input.withinMs)
      break
    case 'publish':
      onPublish(state, input.data)
      break
    case 'propose':
      onProposeNotes(state, input.notes)
      break
    case 'order':
      onAdminCommand(state, input.number, input.order)
      break
    case 'clock-jumped':
      onClockJumped(state, input.lostMs)
      state.agreement.take(state, input)
      break
    case 'unreachable':
      state.members.condemn(input.node)
      judgePeers(state)
      break
    case 'fence-failed':
      onFenceFailed(state, input)
      break
    case 'fenced':
      onFenced(state, input)
      break
    default:
      state.agreement.take(state, input)
  }
}

function onTick(state: State): void {
  const timers = state.timers.expire(state.now)
  state.evidence.isRoutine = timers.length === 1 && timers[0] === 'table'
  for (const timer of timers) {
    if (!state.life.ended) onTimer(state, timer)
  }
}

function onTimer(state: State, timer: TimerName): void {
  switch (timer) {
    case 'heartbeat':
      onHeartbeatTimeout(state)
      break
    case 'batch':
      onBatch(state)
      break
    case 'suspect':
      judgePeers(state)
      break
    case 'ghosts':
      tryActivate(state)
      break
    case 'fence':
      retryFence(state)
      break
    case 'join':
      requestJoin(state)
      break
    case 'leave':
      requestLeave(state)
      break
    case 'hand-over':
      onHandoverTimeout(state)
      break
    default:
      state.agreement.onTimer(state, timer)
  }
}

function onHeartbeatTimeout(state: State): void {
  state.condition.lateness = Math.max(0, state.condition.lateness - 1)
  if (isEvictionUrgent(state)) judgePeers(state)
  dropStaleJoins(state)
  checkQuorum(state)
  state.agreement.onTimer(state, 'heartbeat')
  sendHeartbeats(state)
  sendNotes(state)
  forwardCommands(state)
}
