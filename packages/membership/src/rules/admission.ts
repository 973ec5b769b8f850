/** The join protocol: a process requests admission to the view, and the members respond. */
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import { PENDING_JOINS_MAX } from '../model/limits.ts'
import type { MessageOf } from '../model/messages.ts'
import { votesOf } from '../model/quorum.ts'
import { isMember, isVoterOf, memberOf, type ProcessId, type View } from '../model/view.ts'
import { backoffMs } from './back-off.ts'
import { sendView } from './catch-up.ts'
import { dataOf } from './member-data.ts'
import { protocolsOf } from './protocol.ts'
import {
  destination,
  isAdmitted,
  isLeader,
  isWitness,
  learnAddress,
  passesRateLimit,
  peersOf,
  type State,
  send,
  weightOf,
} from './state.ts'
import type { PendingJoin } from './state-parts.ts'

/** Records that a message from a member arrived while this process is joining. */
export function noteHeard(state: State, from: ProcessId): void {
  const { view } = state.memory
  const { joining } = state.life
  if (joining === undefined || view === undefined || joining.heard.has(from.node)) return
  if (!isMember(view, from)) return
  joining.heard.add(from.node)
  if (unheard(state).length === 0) state.timers.set('join', state.now)
}

/** Sends join requests until the latest view admits this process. */
export function requestJoin(state: State): void {
  if (isAdmitted(state)) {
    state.timers.clear('join')
    return
  }
  state.life.joining ??= { since: state.now, heard: new Set(), hint: undefined }
  state.timers.set('join', state.now + requestIntervalMs(state, state.life.joining.since))
  // A process that cannot write now could not install the view that admits it. It would be evicted at once.
  if (state.out.isWriting) return
  for (const node of joinTargets(state)) sendJoin(state, node)
}

function requestIntervalMs({ now, timing }: State, since: Instant): Millis {
  return now - since < 10 * timing.heartbeatMs ? timing.retryMs : timing.heartbeatMs
}

/**
 * False once the process has missed a few requests. A crash loop leaves one of each start behind. Admitted together,
 * those dead members could outnumber the live ones, which would then have to wait out the store's outage time.
 */
export function isStillAsking(state: State, { askedAt, since }: PendingJoin): boolean {
  return state.now - askedAt <= 3 * requestIntervalMs(state, since)
}

function sendJoin(state: State, node: NodeName): void {
  if (state.agreement.holdsJoin?.(state, node) === true) return
  send(state, node, {
    kind: 'join',
    role: isWitness(state) ? 'witness' : 'member',
    votes: state.options.self.votes,
    weight: weightOf(state.options),
    speaks: protocolsOf(state).newest,
    ...dataOf(state.life),
    unheard: unheard(state),
    formerEra: state.memory.formerEra ?? 0,
  })
}

/**
 * A node that connects to this one may belong to a cluster, so a process without a cluster asks it for
 * admission.
 */
export function onReached(state: State, node: NodeName): void {
  if (state.memory.view === undefined) sendJoin(state, node)
  // Sessions may be about to time out, so the lease must not wait for the next heartbeat.
  else if (state.members.isSuspect(node)) state.timers.set('heartbeat', state.now)
}

function joinTargets(state: State): readonly NodeName[] {
  const { view } = state.memory
  const hint = state.life.joining?.hint
  if (state.life.joining !== undefined) state.life.joining.hint = undefined
  // A hint is used for one request only, because that leader may have stepped down.
  if (hint !== undefined) return [hint]
  const known = view === undefined ? [] : peersOf(view, state.self.node)
  const listed = state.agreement.contacts(state)
  // A restarted voter may itself become the leader, and then admits itself.
  return [...new Set([...known, ...listed, state.self.node])]
}

/**
 * Members from which this process has received nothing since it began to join. The leader admits it only when
 * there are none: a process with a bad link would soon be evicted again.
 */
export function unheard({ life: { joining }, memory, self }: State): readonly NodeName[] {
  if (joining === undefined) return []
  const names = (memory.view?.members ?? []).map(({ node }) => node)
  return names.filter((node) => node !== self.node && !joining.heard.has(node))
}

export function onJoin(state: State, from: ProcessId, message: MessageOf<'join'>): void {
  const { view } = state.memory
  if (view === undefined) return
  if (isMember(view, from)) {
    sendView(state, from.node)
    return
  }
  if (!isLeader(state)) {
    answerAsFollower(state, from, message.address)
    return
  }
  const reason = refusal(state, from)
  if (reason !== undefined) {
    send(state, from.node, { kind: 'join-answer', outcome: 'refused', reason })
    return
  }
  const known = state.pending.joins.get(from.node)
  const isKnown = known?.process.incarnation === from.incarnation
  const since = isKnown ? known.since : state.now
  if (!isKnown && state.pending.joins.size >= PENDING_JOINS_MAX) return
  if (message.role === 'witness' && isVoterOf(view, from.node, message.storageId)) return
  if (isNameInUse(state, from.node, since)) reportDuplicate(state, from, message.address)
  if (isSecondNewWitness(view, known, message)) return
  state.pending.joins.set(from.node, {
    process: from,
    role: message.role,
    votes: message.votes,
    weight: message.weight,
    speaks: message.speaks,
    data: message.data,
    storageId: message.storageId,
    address: message.address,
    unheard: message.epoch === view.epoch ? message.unheard : view.members.map(({ node }) => node),
    formerEra: message.formerEra ?? 0,
    askedAt: state.now,
    since,
  })
}

function answerAsFollower(state: State, from: ProcessId, address: string): void {
  if (isRivalOfLeader(state, from)) reportDuplicate(state, from, address)
  else redirect(state, from)
}

/** Two new witnesses of one name would restart each other's probation for ever. So the first request stays. */
function isSecondNewWitness(
  view: View,
  first: PendingJoin | undefined,
  message: MessageOf<'join'>,
): boolean {
  if (first?.role !== 'witness' || message.role !== 'witness') return false
  return first.storageId !== message.storageId && votesOf(view, first.process.node) === 0
}

/** Why this process is not admitted now, as a message for its operator. */
function refusal(state: State, { node }: ProcessId): string | undefined {
  const seconds = Math.ceil(backoffMs(state, node) / 1000)
  if (seconds === 0) return undefined
  return `${node} was evicted again and again soon after it had joined; it may join in ${seconds} s`
}

/**
 * True when the member or witness of that name sent a message well after another process claimed the name.
 * Until then it may just have died.
 */
function isNameInUse(state: State, node: NodeName, since: number): boolean {
  if (node === state.self.node) return false
  const hasMember = memberOf(state.memory.view, node) !== undefined
  // Only the storage id distinguishes a witness from the requesting process.
  if (!hasMember && !state.peers.otherDisks.has(node)) return false
  const detector = hasMember ? state.members : state.voters
  const spokeAt = state.now - detector.silentMs(node, state.now)
  return !detector.isSuspect(node) && spokeAt > since + state.timing.suspectMs
}

/**
 * A process sends nothing to another with its own name, so the followers detect duplicates of the leader's
 * name.
 */
function isRivalOfLeader(state: State, { node, incarnation }: ProcessId): boolean {
  const { peers, leader, now } = state
  if (node !== leader?.node) return false
  if (peers.rival?.incarnation !== incarnation) peers.rival = { incarnation, since: now }
  return isNameInUse(state, node, peers.rival.since)
}

function reportDuplicate(state: State, from: ProcessId, address: string): void {
  const reason = 'another live process has this name'
  send(state, from.node, { kind: 'join-answer', outcome: 'duplicate', reason })
  reportConflict(state, from, address)
}

function reportConflict(state: State, asking: ProcessId, address: string): void {
  const { view } = state.memory
  const holder =
    memberOf(view, asking.node) ?? view?.voters.find(({ node }) => node === asking.node)
  const addresses = holder === undefined ? [address] : [holder.address, address]
  state.out.observe({ kind: 'conflict', ...asking, addresses })
}

function redirect(state: State, from: ProcessId): void {
  sendView(state, from.node)
  if (from.node === state.self.node || !passesRateLimit(state, `leader ${from.node}`)) return
  const { leader } = state
  if (leader === undefined) {
    send(state, from.node, { kind: 'join-answer', outcome: 'wait', reason: 'there is no leader' })
    return
  }
  send(state, from.node, {
    kind: 'join-answer',
    outcome: 'ask-leader',
    leader: destination(state, leader.node),
    reason: '',
  })
}

export function onJoinAnswer(
  state: State,
  from: ProcessId,
  message: MessageOf<'join-answer'>,
): void {
  if (isAdmitted(state) || state.life.joining === undefined) return
  if (message.outcome === 'duplicate' && passesRateLimit(state, 'duplicate')) {
    reportConflict(state, state.self, state.options.self.address)
  }
  if (message.outcome === 'refused' && passesRateLimit(state, 'refused')) {
    state.out.observe({ kind: 'refused', by: from.node, reason: message.reason })
  }
  const { leader } = message
  if (leader === undefined) return
  learnAddress(state, leader.node, leader.address)
  state.life.joining.hint = leader.node
  state.timers.set('join', state.now)
}

/** Drops requests that are not repeated: their processes are gone, or another leader has admitted them. */
export function dropStaleJoins(state: State): void {
  for (const [node, join] of state.pending.joins) {
    const isStale = state.now - join.askedAt > 3 * state.timing.heartbeatMs
    if (isStale) state.pending.joins.delete(node)
  }
}
