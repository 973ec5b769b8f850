/**
 * Takes a decided view to activation: collects install acknowledgements, and computes the wait for each
 * evicted member whose lease may still run (ghost).
 *
 * Invariant: the wait covers the longest grant that any voter of a quorum reported, and the "full wait" after
 * a change of voters. A leader that counted only its own grants would activate too early for a ghost that had
 * lost its link to the leader but kept renewing with the other voters.
 */
import type { Ballot } from '../model/ballot.ts'
import type { MessageOf } from '../model/messages.ts'
import { type ProcessId, processKey, type View } from '../model/view.ts'
import { missingMembers, tryActivate } from '../rules/activation.ts'
import { waitOutMs } from '../rules/agreed-timing.ts'
import { fenceGhosts } from '../rules/fencing.ts'
import { outstandingFor } from '../rules/lease/supporter.ts'
import { send } from '../rules/state.ts'
import type { Reply, VoterState } from './voter-state.ts'
/**
 * Starts the leader's wait for the activation of a decided view. A ghost's lease expires with the voters'
 * grants to it.
 */
export function startActivation(
  state: VoterState,
  view: View,
  ballot: Ballot,
  replies: readonly Reply[],
): void {
  if (state.activeEpoch >= view.epoch) return
  const ghostsUntil = new Map<string, number>()
  for (const ghost of view.ghosts) {
    let until = state.waits.electorateChangedUntil
    for (const reply of replies) {
      const remaining = outstandingFor(reply.outstanding, ghost)
      until = Math.max(until, reply.receivedAt + waitOutMs(view, remaining))
    }
    ghostsUntil.set(processKey(ghost), until)
  }
  state.election.committed = ballot
  state.waits.activation = { since: state.now, installed: new Set(), ghostsUntil }
  fenceGhosts(state, view.ghosts)
}

export function onInstalled(
  state: VoterState,
  from: ProcessId,
  message: MessageOf<'installed'>,
): void {
  const { activation } = state.waits
  const { view } = state.memory
  if (view === undefined || message.installed !== view.epoch) return
  if (activation === undefined) return
  activation.installed.add(processKey(from))
  tryActivate(state)
}

/**
 * Resends the view to each member that has not acknowledged installing it. Returns false when no activation
 * is pending.
 */
export function repeatCommit(state: VoterState): boolean {
  const { activation } = state.waits
  const { view } = state.memory
  const ballot = state.election.committed
  if (activation === undefined || view === undefined || ballot === undefined) return false
  for (const { node } of missingMembers(state, activation)) {
    send(state, node, { kind: 'commit', ballot, view })
  }
  return true
}
