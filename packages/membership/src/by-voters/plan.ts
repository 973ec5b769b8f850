/** Decides which view the Paxos leader proposes next, and when it must wait or step down. */
import type { NodeName } from '@holdfast/primitives'
import { isSameElectorate, isVoterOf, memberOf, type View } from '../model/view.ts'
import { membersToEvict } from '../rules/evidence.ts'
import { nextView } from '../rules/next-view.ts'
import { finalLeavers, reachesQuorum } from '../rules/proposal-batching.ts'
import { isLeader } from '../rules/state.ts'
import { electorate } from './electorate.ts'
import { forgetLeader, stepDown } from './leader-contact.ts'
import { successor } from './leader-transfer.ts'
import { isBootstrapping, propose } from './paxos/proposer.ts'
import { hasAnsweredPoll } from './voter-poll.ts'
import type { VoterState } from './voter-state.ts'
export function plan(state: VoterState, view: View): View | undefined {
  const { current } = state.role
  if (current.kind !== 'leader' || current.proposal !== undefined) return
  const evict = membersToEvict(state, view)
  const goodbye = new Set(finalLeavers(state, view).filter((node) => !mustWait(state, view, node)))
  const next = nextView(state, view, { evict, goodbye })
  // Voters that accept a proposal stop granting leases. Without a reachable quorum, the members would lose
  // theirs for nothing.
  return reachesQuorum(state) ? next : undefined
}

/**
 * True when a member that sent its final leave message must stay in the view for now.
 *
 * - The voters must change first, and the current quorum may need its vote for that.
 * - A leader first transfers leadership, so that a leader remains to activate the view without it.
 */
function mustWait(state: VoterState, view: View, node: NodeName): boolean {
  const member = memberOf(view, node)
  const isSilent = state.members.isSuspect(node)
  if (isSilent || member === undefined) return false
  const hasVote = isVoterOf(view, node, member.storageId)
  const voters = electorate(state, view, true)
  if (hasVote && !isSameElectorate(view, { ...view, voters })) return true
  return node === state.self.node && successor(state, view) !== undefined
}

export function proposeAfterPoll(state: VoterState, base: View, next: View): void {
  const { current } = state.role
  if (current.kind !== 'leader') return
  if (isSameElectorate(base, next) || hasAnsweredPoll(state, current, next)) propose(state, next)
}

/** Steps down when no quorum is reachable, since the others may not be receiving from this leader either. */
export function resignWithoutQuorum(state: VoterState): void {
  if (!isLeader(state) || reachesQuorum(state) || isBootstrapping(state)) return
  stepDown(state)
  forgetLeader(state)
}
