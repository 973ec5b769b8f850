import type { Millis, NodeName } from '@holdfast/primitives'
import { type Ballot, compareBallots } from './ballot.ts'
import { hasVotingName, type State } from './state.ts'

/**
 * How long a voter waits for a leader: between one and two `electionMs`, and longer when this process runs
 * late.
 */
export function electionWaitMs(state: State): Millis {
  const spread = 1 + state.random.below(1000) / 1000
  return state.timing.electionMs * spread * (1 + state.condition.lateness / 4)
}

export function restartElectionTimer(state: State): void {
  if (!hasVotingName(state) || state.memory.view === undefined) return
  state.timers.set('election', state.now + electionWaitMs(state))
}

/** Sets the timer that repeats unanswered messages. */
export function retryLater(state: State): void {
  state.timers.set('retry', state.now + state.timing.retryMs)
}

/** Stops leading, or asking for votes, and waits for a leader. */
export function stepDown(state: State): void {
  state.role.current = { kind: 'follower' }
  state.timers.clear('batch')
  restartElectionTimer(state)
}

/**
 * Notes that another process leads this epoch. A process with a lower ballot than the promised one is no
 * leader.
 */
export function noteLeader(state: State, node: NodeName, ballot: Ballot): void {
  state.election.roundSeen = Math.max(state.election.roundSeen, ballot.round)
  if (compareBallots(ballot, state.memory.promised) < 0) return
  if (state.leader?.node !== node) state.out.observe({ kind: 'leader-changed', leader: node })
  state.leader = { node, ballot }
  state.election.leaderHeardAt = state.now
  // A leader or candidate has promised its own ballot, so that of the other leader is higher.
  if (node !== state.self.node) stepDown(state)
}

export function forgetLeader(state: State): void {
  if (state.leader === undefined) return
  state.leader = undefined
  state.out.observe({ kind: 'leader-changed', leader: undefined })
}
