import type { NodeName } from '@holdfast/primitives'
import { votesOf } from '../model/quorum.ts'
import { memberOf, type View } from '../model/view.ts'
import { isSelfMember, passesRateLimit, send } from '../rules/state.ts'
import type { VoterState } from './voter-state.ts'

/** The target of a leadership transfer: a reachable voter that is not leaving. */
export function successor(state: VoterState, view: View): NodeName | undefined {
  const candidates = view.voters
    .filter(({ node }) => node !== state.self.node && !state.voters.isSuspect(node))
    .filter(({ node }) => memberOf(view, node)?.leaving !== true)
    .sort((a, b) => votesOf(view, b.node) - votesOf(view, a.node))
  return candidates[0]?.node
}

/** Asks another voter to lead when this leader is leaving and its view is active. */
export function transferLeadership(state: VoterState): void {
  const { current } = state.role
  const { view } = state.memory
  if (current.kind !== 'leader' || current.proposal !== undefined || view === undefined) return
  const isLeaving = memberOf(view, state.self.node)?.leaving === true && isSelfMember(state)
  const isReady = state.activeEpoch >= view.epoch || state.life.hasSentFinalLeave
  if (isLeaving && isReady && passesRateLimit(state, 'nominate')) nominate(state, view)
}

/** Asks another voter to lead at once, without an election timeout. */
export function nominate(state: VoterState, view: View): void {
  const next = successor(state, view)
  if (next !== undefined) send(state, next, { kind: 'nominate' })
}
