/** Updates a voter's state when it learns a decided view. */

import { yieldsTo } from '../model/cluster-precedence.ts'
import { isMember, isPeer, isSameElectorate, type View } from '../model/view.ts'
import { longestLeaseMs, waitOutMs } from '../rules/agreed-timing.ts'
import { forgetLeader, restartElectionTimer } from './leader-contact.ts'
import { save, type VoterState } from './voter-state.ts'
/**
 * True for another cluster's first view, which this node must not follow. A node that has accepted a first
 * view follows another one only if its own cluster would have to give way.
 */
export function isForeignBootstrap(state: VoterState, view: View): boolean {
  const { accepted } = state.memory
  if (state.memory.view !== undefined || accepted === undefined) return false
  return accepted.view.clusterId !== view.clusterId && !yieldsTo(accepted.view, view)
}

/**
 * Starts the "full wait" after a change of voters, because the new voters do not know the old ones' lease
 * grants. No quorum of old voters has granted a lease since the decision, so all their leases expire within
 * the longest lease duration, on any clock.
 */
export function startFullWait(state: VoterState, view: View): void {
  state.waits.electorateChangedUntil = state.now + waitOutMs(view, longestLeaseMs(view))
}

export function adopt(state: VoterState, before: View | undefined, view: View): void {
  // A process that skipped a view cannot know whether the voters changed and changed back.
  const isNext = before !== undefined && view.epoch === before.epoch + 1
  const electorateChanged = !isNext || !isSameElectorate(before, view)
  if (electorateChanged) startFullWait(state, view)
  state.memory.accepted = undefined
  if (isMember(view, state.self)) state.memory.formerEra = undefined
  state.lease.onInstall(electorateChanged, view.timing)
  state.role.current = { kind: 'follower' }
  save(state)
}

export function settle(state: VoterState, view: View): void {
  if (state.leader !== undefined && !isPeer(view, state.leader.node)) forgetLeader(state)
  restartElectionTimer(state)
}
