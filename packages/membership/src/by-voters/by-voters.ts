/**
 * Agreement among voters with durable storage. One Paxos instance decides each view, among the voters of the
 * previous view:
 *
 *     `paxos/leadership.ts`                      the voters elect a leader
 *     `plan.ts`, `electorate.ts`                 the leader plans the next view and its voters
 *     `paxos/proposer.ts`, `paxos/acceptor.ts`   a quorum of the voters accepts that view
 *     `commit.ts`                                the leader broadcasts it, and waits out evicted members' leases
 */

import type { MembershipInput } from '../model/inputs.ts'
import type { MembershipMessage } from '../model/messages.ts'
import type { ProcessId } from '../model/view.ts'
import type { Agreement } from '../rules/agreement.ts'
import { sendView } from '../rules/catch-up.ts'
import { review } from '../rules/proposal-batching.ts'
import { halt, isVoter } from '../rules/state.ts'
import { adopt, isForeignBootstrap, settle } from './adoption.ts'
import { onInstalled } from './commit.ts'
import { watchDisk } from './disk-watch.ts'
import { electorate } from './electorate.ts'
import { transferLeadership } from './leader-transfer.ts'
import { answerHeartbeat, heartbeatPart } from './lease-grants.ts'
import { onCommit, onPrepare, onPropose } from './paxos/acceptor.ts'
import {
  onElectionTimeout,
  onNominate,
  onPreempted,
  onPreVote,
  onPreVoteGranted,
  onPromise,
  onRetry,
} from './paxos/leadership.ts'
import { onAccepted } from './paxos/proposer.ts'
import { plan, proposeAfterPoll, resignWithoutQuorum } from './plan.ts'
import { finishMove, onSameNameCluster } from './same-name-clusters.ts'
import { notePoll } from './voter-poll.ts'
import { isVoterMessage, type VoterState } from './voter-state.ts'
export const byVoters: Agreement<VoterState> = {
  electorate(state) {
    const { view } = state.memory
    if (view === undefined) return { voters: state.options.genesis, unanimous: true }
    return view
  },
  hears: (state, node) =>
    node === state.self.node ? isVoter(state) : !state.voters.isSuspect(node),
  role: (state) => state.role.current.kind,
  contacts: ({ options }) => [...options.seeds, ...options.genesis].map(({ node }) => node),
  plan,
  votersAfter: electorate,
  propose: proposeAfterPoll,
  mayInstall: (state, view) => !isForeignBootstrap(state, view),
  adopt,
  settle,
  heartbeatPart,
  // The voter checked that both were in the same view when it granted the lease. A newer view does not cancel
  // the grant: the voter remembers it across epochs.
  isSupporter: (state, from, message) => isVoterMessage(state, from.node, message),
  clusterId: (state) => state.memory.view?.clusterId,
  onSameNameCluster(state, from, message) {
    if (message.kind === 'view' || message.kind === 'commit')
      onSameNameCluster(state, from, message)
    else sendView(state, from.node)
  },
  receive,
  take,
  onTimer(state, timer) {
    if (timer === 'heartbeat') resignWithoutQuorum(state)
    if (timer === 'election') onElectionTimeout(state)
    if (timer === 'retry') onRetry(state)
  },
  watch(state) {
    watchDisk(state)
    review(state)
    transferLeadership(state)
  },
}

function take(state: VoterState, input: MembershipInput): void {
  if (state.life.ended) finishMove(state, input)
  else if (input.kind === 'stored') {
    state.out.stored(input.write, state.now)
    if (state.life.joining !== undefined) state.timers.set('join', state.now)
  } else if (input.kind === 'store-failed') {
    // A voter that cannot write must not vote, because it could not remember its answers.
    halt(state, `the record could not be written: ${input.reason}`)
  }
}

/** Handles the messages that elect a leader and decide the next view. */
function receive(state: VoterState, from: ProcessId, message: MembershipMessage): void {
  notePoll(state, message)
  switch (message.kind) {
    case 'heartbeat':
      answerHeartbeat(state, from, message)
      break
    case 'installed':
      onInstalled(state, from, message)
      break
    case 'pre-vote':
      onPreVote(state, from, message)
      break
    case 'pre-vote-granted':
      onPreVoteGranted(state, from, message)
      break
    case 'prepare':
      onPrepare(state, from, message)
      break
    case 'promise':
      onPromise(state, from, message)
      break
    case 'propose':
      onPropose(state, from, message)
      break
    case 'accepted':
      onAccepted(state, from, message)
      break
    case 'preempted':
      onPreempted(state, message)
      break
    case 'commit':
      onCommit(state, from, message)
      break
    case 'nominate':
      onNominate(state, message)
      break
    default:
      return
  }
}
