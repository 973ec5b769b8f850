/** Decides when the leader proposes the next view. `next-view.ts` decides what that view contains. */
import type { NodeName } from '@holdfast/primitives'
import { electorate } from '../by-voters/electorate.ts'
import { isHalfSure, liveVoters, membersToEvict } from './evidence.ts'
import { forgetLeader, stepDown } from '../by-voters/leader-contact.ts'
import { nextView } from './next-view.ts'
import { isFounding, propose } from '../by-voters/paxos/proposer.ts'
import { isQuorum, votesOf } from '../model/quorum.ts'
import { hasAnsweredRollCall } from '../by-voters/roll-call.ts'
import { electorateOf, type State } from './state.ts'
import { successor } from '../by-voters/succession.ts'
import { isSameElectorate, isVoterOf, memberOf, type View } from '../model/view.ts'

/**
 * Lets the leader look for a reason to change the view. After the first reason the leader waits for `batchMs`, so that
 * one view covers several changes.
 */
export function review(state: State): void {
  if (state.timers.get('batch') !== undefined || planned(state) === undefined) return
  state.timers.set('batch', state.now + state.timing.batchMs)
}

/** Call this after `batchMs`. Proposes one view for all changes that are known by now. */
export function onBatch(state: State): void {
  const { view } = state.memory
  const next = planned(state)
  const { current } = state.role
  if (view === undefined || next === undefined || current.kind !== 'leader') return
  const evict = membersToEvict(state, view)
  if (evict.size > 0 && isHalfSure(state, view, evict)) {
    state.timers.set('batch', state.now + state.timing.retryMs)
    return
  }
  if (isSameElectorate(view, next) || hasAnsweredRollCall(state, current, next))
    propose(state, next)
}

function planned(state: State): View | undefined {
  const { current } = state.role
  const { view } = state.memory
  if (current.kind !== 'leader' || current.proposal !== undefined || view === undefined) return
  const evict = membersToEvict(state, view)
  const goodbye = new Set<NodeName>()
  for (const [node, leave] of state.pending.leaves) {
    const isMember = memberOf(view, node)?.incarnation === leave.incarnation
    if (leave.stage === 'goodbye' && isMember) goodbye.add(node)
  }
  for (const node of goodbye) if (mustWait(state, view, node)) goodbye.delete(node)
  const next = nextView(state, view, { evict, goodbye })
  // A proposal stops the voters' support. Without a quorum in reach, the members would lose their leases
  // for nothing.
  return isQuorum(electorateOf(state), liveVoters(state, [])) ? next : undefined
}

/**
 * True when a member that said goodbye must stay in the view for now.
 *
 * - The voters are to change first, and the present quorum may need its vote for that change.
 * - A leader first asks another voter to lead, so that a leader is left to activate the view without it.
 */
function mustWait(state: State, view: View, node: NodeName): boolean {
  const member = memberOf(view, node)
  const isSilent = state.members.isSuspect(node)
  if (isSilent || member === undefined) return false
  const hasVote = isVoterOf(view, node, member.storageId)
  const voters = electorate(state, view, true)
  if (hasVote && !isSameElectorate(view, { ...view, voters })) return true
  return node === state.self.node && successor(state, view) !== undefined
}

/** A leader that hears no quorum cannot know whether the others hear it, so it stops leading. */
export function checkQuorum(state: State): void {
  const live = liveVoters(state, [])
  const voting = electorateOf(state)
  const isQuorate = isQuorum(voting, live)
  if (state.memory.view !== undefined && isQuorate !== state.condition.isQuorate) {
    const votes = live.reduce((sum, node) => sum + votesOf(voting, node), 0)
    const total = voting.voters.reduce((sum, voter) => sum + voter.votes, 0)
    const kind = isQuorate ? 'quorum-regained' : 'quorum-lost'
    state.out.observe({ kind, votes, total })
    state.condition.isQuorate = isQuorate
  }
  const { current } = state.role
  if (isQuorate || current.kind !== 'leader' || isFounding(state)) return
  stepDown(state)
  forgetLeader(state)
}
