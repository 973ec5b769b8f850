import type { NodeName } from '@holdfast/primitives'
import { isSameElectorate, isVoterOf, memberOf, type View } from '../model/view.ts'
import { membersToEvict } from '../rules/evidence.ts'
import { nextView } from '../rules/next-view.ts'
import { goodbyes, hearsQuorum } from '../rules/review.ts'
import { isLeader } from '../rules/state.ts'
import { electorate } from './electorate.ts'
import { forgetLeader, stepDown } from './leader-contact.ts'
import { isFounding, propose } from './paxos/proposer.ts'
import { hasAnsweredRollCall } from './roll-call.ts'
import { successor } from './succession.ts'
import type { VoterState } from './voter-state.ts'
export function plan(state: VoterState, view: View): View | undefined {
  const { current } = state.role
  if (current.kind !== 'leader' || current.proposal !== undefined) return
  const evict = membersToEvict(state, view)
  const goodbye = new Set(goodbyes(state, view).filter((node) => !mustWait(state, view, node)))
  const next = nextView(state, view, { evict, goodbye })
  // A proposal stops the voters' support. Without a quorum in reach, the members would lose their leases
  // for nothing.
  return hearsQuorum(state) ? next : undefined
}

/**
 * True when a member that said goodbye must stay in the view for now.
 *
 * - The voters are to change first, and the present quorum may need its vote for that change.
 * - A leader first asks another voter to lead, so that a leader is left to activate the view without it.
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

export function proposeAfterRollCall(state: VoterState, base: View, next: View): void {
  const { current } = state.role
  if (current.kind !== 'leader') return
  if (isSameElectorate(base, next) || hasAnsweredRollCall(state, current, next))
    propose(state, next)
}

/** A leader that hears no quorum cannot know whether the others hear it, so it stops leading. */
export function resignWithoutQuorum(state: VoterState): void {
  if (!isLeader(state) || hearsQuorum(state) || isFounding(state)) return
  stepDown(state)
  forgetLeader(state)
}
