/** Decides when the leader proposes the next view. `next-view.ts` decides what that view contains. */
import type { NodeName } from '@holdfast/primitives'
import { isQuorum, votesOf, votesTotal } from '../model/quorum.ts'
import { isMember, type View } from '../model/view.ts'
import { isAnotherNearlySuspect, liveVoters, membersToEvict } from './evidence.ts'
import { electorateOf, isLeader, type State } from './state.ts'

/**
 * Lets the leader look for a reason to change the view. After the first reason the leader waits for `batchMs`, so that
 * one view covers several changes.
 */
export function review(state: State): void {
  const { view } = state.memory
  if (state.timers.get('batch') !== undefined || view === undefined) return
  // A plan reads all members, so one for each heartbeat would cost the square of their number.
  const { evidence, now, timing } = state
  if (evidence.isRoutine && now < evidence.stableUntil) return
  const { joins, leaves } = state.pending
  const isStable =
    isLeader(state) && state.activeEpoch >= view.epoch && joins.size + leaves.size === 0
  evidence.stableUntil = isStable ? now + timing.batchMs : now
  if (state.agreement.plan(state, view) === undefined) return
  state.timers.set('batch', state.now + state.timing.batchMs)
}

/** Call this after `batchMs`. Proposes one view for all changes that are known by now. */
export function onBatch(state: State): void {
  const { view } = state.memory
  const next = view && state.agreement.plan(state, view)
  if (view === undefined || next === undefined) return
  const evict = membersToEvict(state, view)
  if (evict.size > 0 && isAnotherNearlySuspect(state, view, evict)) {
    state.timers.set('batch', state.now + state.timing.retryMs)
    return
  }
  state.agreement.propose(state, view, next)
}

/** The members that have sent their final leave message. */
export function finalLeavers(state: State, view: View): readonly NodeName[] {
  return [...state.pending.leaves]
    .filter(
      ([node, { stage, incarnation }]) =>
        stage === 'goodbye' && isMember(view, { node, incarnation }),
    )
    .map(([node]) => node)
}

export function reachesQuorum(state: State): boolean {
  return isQuorum(electorateOf(state), liveVoters(state, []))
}

/** Reports when this process loses or regains contact with a quorum. */
export function checkQuorum(state: State): void {
  const isQuorate = reachesQuorum(state)
  if (state.memory.view === undefined || isQuorate === state.condition.isQuorate) return
  const voting = electorateOf(state)
  const votes = liveVoters(state, []).reduce((sum, node) => sum + votesOf(voting, node), 0)
  const kind = isQuorate ? 'quorum-regained' : 'quorum-lost'
  state.out.observe({ kind, votes, total: votesTotal(voting) })
  state.condition.isQuorate = isQuorate
}
