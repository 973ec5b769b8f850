/** Tracks the current leader, and runs a voter's election and retry timers. */
import type { Millis, NodeName } from '@holdfast/primitives'
import { type Ballot, compareBallots } from '../model/ballot.ts'
import { hasVotingName, type VoterState } from './voter-state.ts'

/** The randomized election timeout: one to two `electionMs`, and longer when this process runs late. */
export function electionWaitMs(state: VoterState): Millis {
  const spread = 1 + state.random.below(1000) / 1000
  return state.timing.electionMs * spread * (1 + state.condition.lateness / 4)
}

export function restartElectionTimer(state: VoterState): void {
  if (!hasVotingName(state) || state.memory.view === undefined) return
  state.timers.set('election', state.now + electionWaitMs(state))
}

/**
 * True when this voter has accepted the next view but not learned of its decision. It grants no leases
 * meanwhile (`lease-grants.ts`), so if the leader dies now, all leases could expire during a normal election
 * timeout.
 */
export function isElectionUrgent({ memory: { view, accepted } }: VoterState): boolean {
  return accepted !== undefined && accepted.view.clusterId === view?.clusterId
}

/**
 * The silence after which the leader is presumed dead. Shorter during a proposal, which it retransmits every
 * `retryMs`.
 */
export function leaderSilenceMs({ timing }: VoterState, isUrgent: boolean): Millis {
  return isUrgent ? Math.min(timing.electionMs, 2 * timing.retryMs) : timing.electionMs
}

/** Sets the timer that repeats unanswered messages. */
export function retryLater(state: VoterState): void {
  state.timers.set('retry', state.now + state.timing.retryMs)
}

/** Becomes a follower and restarts the election timer. */
export function stepDown(state: VoterState): void {
  state.role.current = { kind: 'follower' }
  state.timers.clear('batch')
  restartElectionTimer(state)
}

/**
 * Notes that another process leads this epoch. A process with a lower ballot than the promised one is no
 * leader.
 */
export function noteLeader(state: VoterState, node: NodeName, ballot: Ballot): void {
  state.election.roundSeen = Math.max(state.election.roundSeen, ballot.round)
  if (compareBallots(ballot, state.memory.promised) < 0) return
  if (state.leader?.node !== node) state.out.observe({ kind: 'leader-changed', leader: node })
  state.leader = { node, incarnation: ballot.incarnation }
  state.election.leaderHeardAt = state.now
  if (node === state.self.node) return
  // A leader or candidate has promised its own ballot, so that of the other leader is higher.
  stepDown(state)
  if (!isElectionUrgent(state)) return
  // Only the first attempt comes this soon. Otherwise candidates with slow disks could preempt each other
  // forever.
  const spread = 2 + state.random.below(1000) / 1000
  state.timers.set('election', state.now + spread * leaderSilenceMs(state, true))
}

export function forgetLeader(state: VoterState): void {
  if (state.leader === undefined) return
  state.leader = undefined
  state.out.observe({ kind: 'leader-changed', leader: undefined })
}
