/**
 * Leader election: a pre-vote as in Raft, then phase 1 of Paxos. A leader is a voter whose ballot a quorum
 * has promised, and its only power is to propose views. There is no leader lease: a higher ballot replaces
 * the leader without a wait.
 *
 * Invariant: a new leader first re-proposes the accepted view with the highest ballot among its promises. The
 * old leader may have decided that view and crashed after notifying one member; a fresh proposal would give
 * the epoch two views.
 */
import { type Ballot, compareBallots } from '../../model/ballot.ts'
import type { MessageOf } from '../../model/messages.ts'
import { memberOf, type ProcessId } from '../../model/view.ts'
import { tryActivate } from '../../rules/activation.ts'
import { awaitsInit, epochOf, isVoter, send } from '../../rules/state.ts'
import { firstView } from '../bootstrap.ts'
import { repeatCommit, startActivation } from '../commit.ts'
import {
  electionWaitMs,
  forgetLeader,
  isElectionUrgent,
  leaderSilenceMs,
  noteLeader,
  retryLater,
  stepDown,
} from '../leader-contact.ts'
import { type Capability, capabilityOf, type Responder, votersAmong } from '../substitutes.ts'
import { hasVotingName, type Reply, save, sendWhenStored, type VoterState } from '../voter-state.ts'
import {
  askVoters,
  newestAccepted,
  propose,
  remember,
  repeatProposal,
  toReply,
} from './proposer.ts'

/** Starts a pre-vote, or the bootstrap if there is no view yet. */
export function onElectionTimeout(state: VoterState): void {
  if (!hasVotingName(state)) return
  if (epochOf(state) === 0) {
    // The bootstrap proposer has listened long enough without finding a cluster.
    if (!awaitsInit(state)) standForElection(state)
    return
  }
  state.timers.set('election', state.now + electionWaitMs(state))
  forgetLeader(state)
  // This process could not store a promise, so it must not lead: see `disk-watch.ts`.
  if (state.condition.isDiskHung) return
  // A leader's timer fires only during a bootstrap: a voter that did not respond may have a new disk.
  const ballot = nextBallot(state)
  // The pre-vote keeps a voter that was partitioned from disrupting a leader that all others can reach.
  state.role.current = { kind: 'pre-candidate', ballot, granted: [] }
  askVoters(state, { kind: 'pre-vote', ballot, ...(isElectionUrgent(state) && { isUrgent: true }) })
}

function nextBallot(state: VoterState): Ballot {
  const round = Math.max(state.memory.promised?.round ?? 0, state.election.roundSeen) + 1
  return { round, ...state.self }
}

export function onPreVote(
  state: VoterState,
  from: ProcessId,
  message: MessageOf<'pre-vote'>,
): void {
  if (message.epoch !== epochOf(state) || !hasVotingName(state)) return
  const { current } = state.role
  if (current.kind === 'leader' || hasNameOfLiveMember(state, from)) return
  if (hasNameOfLiveWitness(state, from)) return
  const heardAt = state.election.leaderHeardAt
  const hearsLeader =
    state.leader !== undefined &&
    state.leader.node !== from.node &&
    heardAt !== undefined &&
    state.now - heardAt < leaderSilenceMs(state, message.isUrgent === true)
  if (hearsLeader || compareBallots(message.ballot, state.memory.promised) <= 0) {
    const { promised } = state.memory
    if (!hearsLeader && promised !== undefined)
      send(state, from.node, { kind: 'preempted', promised })
    return
  }
  send(state, from.node, { kind: 'pre-vote-granted', ballot: message.ballot })
}

/** True for a second process with the name of a live member. As a leader, that process would evict the member. */
function hasNameOfLiveMember({ memory, members }: VoterState, from: ProcessId): boolean {
  const isHeard = members.heardForMs(from.node) > 0 && !members.isSuspect(from.node)
  return isHeard && memberOf(memory.view, from.node)?.incarnation !== from.incarnation
}

/** True for another disk with the name of a live witness. As a leader, its process would take the witness's vote. */
function hasNameOfLiveWitness({ memory, voters, peers }: VoterState, { node }: ProcessId): boolean {
  const isHeard = voters.heardForMs(node) > 0 && !voters.isSuspect(node)
  return isHeard && peers.otherDisks.has(node) && memberOf(memory.view, node) === undefined
}

export function onPreVoteGranted(
  state: VoterState,
  from: ProcessId,
  message: MessageOf<'pre-vote-granted'>,
): void {
  const { current } = state.role
  if (current.kind !== 'pre-candidate' || message.epoch !== epochOf(state)) return
  if (compareBallots(message.ballot, current.ballot) !== 0) return
  const { storageId } = message
  if (storageId === undefined) return
  remember(current.granted, { node: from.node, storageId })
  if (jointCapability(state, current.granted) !== undefined) standForElection(state)
}

/**
 * Sends `prepare` with a new ballot. The ballot is persisted first, so a restarted candidate never uses one
 * ballot for two different views.
 */
function standForElection(state: VoterState): void {
  const ballot = nextBallot(state)
  state.memory.promised = ballot
  save(state)
  state.role.current = { kind: 'candidate', ballot, promises: [] }
  askForPromises(state)
  retryLater(state)
}

function askForPromises(state: VoterState): boolean {
  const { current } = state.role
  if (current.kind !== 'candidate') return false
  const { view } = state.memory
  const founding = view === undefined ? { founding: state.founding } : {}
  const { ballot } = current
  askVoters(state, { kind: 'prepare', ballot, ...founding }, sendWhenStored)
  return true
}

export function onPromise(state: VoterState, from: ProcessId, message: MessageOf<'promise'>): void {
  const { current } = state.role
  if (current.kind !== 'candidate' || message.epoch !== epochOf(state)) return
  if (compareBallots(message.ballot, current.ballot) !== 0) return
  if (message.storageId === undefined) return
  remember(current.promises, toReply(state, from, message))
  const capability = jointCapability(state, current.promises)
  if (capability === 'go on') lead(state, current.ballot, current.promises)
  if (capability === 'found') bootstrap(state, current.ballot, current.promises)
}

function jointCapability(
  state: VoterState,
  responders: readonly Responder[],
): Capability | undefined {
  return capabilityOf(state.memory.view, state.options.genesis, responders)
}

/** Proposes the first view of a cluster. Every disk that the view lists must accept it. */
function bootstrap(state: VoterState, ballot: Ballot, promises: readonly Reply[]): void {
  state.role.current = { kind: 'leader', ballot, proposal: undefined }
  state.timers.set('election', state.now + electionWaitMs(state))
  propose(state, firstView(state, promises))
}

/**
 * Leads, after a quorum has promised the ballot. The leader first finishes a view that may be decided
 * already.
 */
function lead(state: VoterState, ballot: Ballot, answers: readonly Reply[]): void {
  const { view } = state.memory
  if (view === undefined) return
  const promises = votersAmong(view, answers)
  state.role.current = { kind: 'leader', ballot, proposal: undefined }
  // Each leader watches the links itself: one that was bad may have healed while nobody watched it.
  state.evidence.badLinks.clear()
  noteLeader(state, state.self.node, ballot)
  state.timers.clear('election')
  state.timers.set('heartbeat', state.now)
  if (state.waits.activation === undefined) {
    startActivation(state, view, ballot, promises)
    repeatCommit(state)
    tryActivate(state)
  }
  const accepted = newestAccepted(promises, (next) => next.clusterId === view.clusterId)
  if (accepted !== undefined) propose(state, accepted)
}

export function onPreempted(state: VoterState, message: MessageOf<'preempted'>): void {
  state.election.roundSeen = Math.max(state.election.roundSeen, message.promised.round)
  const { current } = state.role
  if (current.kind === 'follower' || message.epoch !== epochOf(state)) return
  if (compareBallots(message.promised, current.ballot) <= 0) return
  stepDown(state)
  // Nobody else proposes the first view, so retry with a higher ballot.
  if (state.memory.view === undefined) standForElection(state)
}

/** Campaigns at once, because a leaving leader is transferring leadership to this voter. */
export function onNominate(state: VoterState, message: MessageOf<'nominate'>): void {
  if (message.epoch !== epochOf(state) || !isVoter(state) || state.condition.isDiskHung) return
  if (state.role.current.kind === 'follower') standForElection(state)
}

/** Retransmits unanswered requests. */
export function onRetry(state: VoterState): void {
  const isAsking = askForPromises(state)
  const isProposing = repeatProposal(state)
  const isSpreading = repeatCommit(state)
  const isWaiting = isAsking || isProposing || isSpreading
  if (isWaiting) retryLater(state)
}
