/**
 * The Paxos proposer. The leader proposes the next view, and decides it when a quorum has accepted. It then
 * broadcasts `commit` and starts the activation (`../../rules/activation.ts`).
 *
 * Invariant: only acceptances of this ballot and epoch count, from the current view's voters with their
 * listed disks. If the proposed view's voters counted, two leaders could propose disjoint voter sets, and
 * each decide its own view. A first view has no predecessor, and needs all of its own voters.
 */
import type { NodeName } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'
import { compareBallots } from '../../model/ballot.ts'
import type { MessageBody, MessageOf } from '../../model/messages.ts'
import { isQuorum } from '../../model/quorum.ts'
import { isVoterOf, type ProcessId, type View } from '../../model/view.ts'
import { tryActivate } from '../../rules/activation.ts'
import { learn } from '../../rules/installation.ts'
import { electorateOf, epochOf, isVoter, peersOf, send } from '../../rules/state.ts'
import { startActivation } from '../commit.ts'
import { retryLater } from '../leader-contact.ts'
import { nominate } from '../leader-transfer.ts'
import { moveTo } from '../same-name-clusters.ts'
import type { Proposal, Reply, VoterState } from '../voter-state.ts'

/** How many replies the leader keeps per request. Further ones replace the oldest. */
const REPLIES_MAX = 256

export function toReply(
  state: VoterState,
  from: ProcessId,
  message: MessageOf<'promise'> | MessageOf<'accepted'>,
): Reply {
  const isPromise = message.kind === 'promise'
  return {
    node: from.node,
    process: from,
    receivedAt: state.now,
    outstanding: message.outstanding,
    accepted: isPromise ? message.accepted : undefined,
    introduction: isPromise ? message.introduction : undefined,
    storageId: message.storageId ?? '',
    address: message.address,
  }
}

export function remember<T>(replies: T[], reply: T): void {
  if (replies.length >= REPLIES_MAX) replies.splice(0, 1)
  replies.push(reply)
}

/** The accepted view with the highest ballot. By the rule of Paxos, that view may be decided already. */
export function newestAccepted(
  promises: readonly Reply[],
  counts: (view: View) => boolean,
): View | undefined {
  const accepted = promises.flatMap((reply) => reply.accepted ?? [])
  const counting = accepted.filter(({ view }) => counts(view))
  return counting.sort((a, b) => compareBallots(b.ballot, a.ballot))[0]?.view
}

/** True while this node proposes the first view of a cluster. */
export function isBootstrapping(state: VoterState): boolean {
  const { current } = state.role
  if (current.kind !== 'leader' || current.proposal === undefined) return false
  return current.proposal.view.clusterId !== state.memory.view?.clusterId
}

/** Sends to all voters, even those that have replied: a voter may have a new disk since then. */
export function askVoters(
  state: VoterState,
  body: MessageBody,
  ask: (state: VoterState, node: NodeName, body: MessageBody) => void = send,
): void {
  for (const { node } of electorateOf(state).voters) ask(state, node, body)
}

/** Proposes the next view. A quorum must have promised the leader's ballot before. */
export function propose(state: VoterState, view: View): void {
  const { current } = state.role
  if (current.kind !== 'leader') return
  invariant(current.proposal === undefined, 'a ballot has one proposal for each epoch')
  current.proposal = { view, accepts: [] }
  state.out.observe({ kind: 'proposed', epoch: view.epoch, reason: view.reason })
  repeatProposal(state)
  retryLater(state)
}

/** Sends the proposal again. Returns false when there is none. */
export function repeatProposal(state: VoterState): boolean {
  const { current } = state.role
  if (current.kind !== 'leader' || current.proposal === undefined) return false
  askVoters(state, { kind: 'propose', ballot: current.ballot, view: current.proposal.view })
  return true
}

/** Counts an acceptance. The voters of the current view count, not those of the proposed view. */
export function onAccepted(
  state: VoterState,
  from: ProcessId,
  message: MessageOf<'accepted'>,
): void {
  const { current } = state.role
  if (current.kind !== 'leader' || current.proposal === undefined) return
  if (message.epoch !== epochOf(state)) return
  if (compareBallots(message.ballot, current.ballot) !== 0) return
  const { proposal } = current
  // All disks that a first view lists must accept it.
  const isFirst = isBootstrapping(state)
  const deciding = isFirst ? proposal.view : state.memory.view
  if (deciding === undefined || !isVoterOf(deciding, from.node, message.storageId)) return
  remember(proposal.accepts, toReply(state, from, message))
  const accepting = proposal.accepts.map(({ node }) => node)
  const electorate = isFirst ? { voters: deciding.voters, unanimous: true as const } : deciding
  if (isQuorum(electorate, accepting)) decide(state, proposal)
}

function decide(state: VoterState, proposal: Proposal): void {
  const { current } = state.role
  const before = state.memory.view
  if (current.kind !== 'leader') return
  const { ballot } = current
  const { view, accepts } = proposal
  const old = before === undefined ? [] : peersOf(before, state.self.node)
  const audience = new Set([...old, ...peersOf(view, state.self.node)])
  const isOther = before !== undefined && before.clusterId !== view.clusterId
  if (isOther) moveTo(state, view)
  else learn(state, view)
  for (const node of audience) send(state, node, { kind: 'commit', ballot, view })
  if (state.life.ended) return
  startActivation(state, view, ballot, accepts)
  // The ballot is reused for the next instance, once a quorum of the new voters has promised it.
  if (isVoter(state)) state.role.current = { kind: 'candidate', ballot, promises: [] }
  else nominate(state, view)
  send(state, state.self.node, { kind: 'commit', ballot, view })
  tryActivate(state)
}
