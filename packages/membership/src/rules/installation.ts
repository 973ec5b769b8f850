/** Installs a decided view in this process. The process ends when the view has evicted it. */

import { memberOf, processKey, type View } from '../model/view.ts'
import { noteActive, reportActivated } from './active-epoch.ts'
import { answerCommands } from './admin-commands.ts'
import { formerTimingOverAt } from './agreed-timing.ts'
import { countEvictions } from './back-off.ts'
import { reviewNotes } from './notes.ts'
import { end, epochOf, isAdmitted, isSelfMember, isWitness, type State } from './state.ts'

/**
 * Installs a decided view. Views come in rising epoch order, and a process may skip some. A decided view is
 * a fact, so voters and joining nodes learn views by this function, too. Views of another cluster do not
 * come here: see `receive.ts`.
 */
export function learn(state: State, view: View): void {
  const before = state.memory.view
  if (before !== undefined && view.epoch <= before.epoch) return
  if (!state.agreement.mayInstall(state, view)) return
  state.waits.formerTimingUntil = formerTimingOverAt(state, before, view)
  if (before !== undefined) countEvictions(state, before, view)
  state.memory.view = view
  state.waits.activation = undefined
  state.evidence.reports.clear()
  state.timers.clear('batch')
  state.agreement.adopt(state, before, view)
  forgetServed(state, view)
  reviewNotes(state, view)
  state.pending.orders.clear()
  answerCommands(state, view)
  watchView(state)
  applyMembership(state, view)
  if (state.life.ended) return
  state.agreement.settle(state, view)
  state.timers.set('heartbeat', state.now)
  // A member may have taken the vote of a witness, which then asks for admission again.
  if (!isAdmitted(state)) state.timers.set('join', state.now)
}

/** Drops the requests that the view fulfils, so that a late copy is not served twice. */
function forgetServed(state: State, view: View): void {
  for (const [node, join] of state.pending.joins) {
    const member = memberOf(view, node)
    const isWitnessVoter = view.voters.some(
      (voter) => voter.node === node && voter.storageId === join.storageId,
    )
    const isServed =
      join.role === 'witness' ? isWitnessVoter : member?.incarnation === join.process.incarnation
    if (isServed) state.pending.joins.delete(node)
  }
  for (const [node, leave] of state.pending.leaves) {
    const member = memberOf(view, node)
    const isGone = member === undefined || member.incarnation !== leave.incarnation
    const isMarked = leave.stage === 'leaving' && member?.leaving === true
    if (isGone || isMarked) state.pending.leaves.delete(node)
  }
}

/** Monitors members by incarnation, and voters by storage id. */
export function watchView(state: State): void {
  const { view } = state.memory
  if (view === undefined) return
  const self = processKey(state.self)
  state.members.watch(
    view.members.filter((member) => processKey(member) !== self),
    state.now,
  )
  state.voters.watch(
    view.voters.filter(({ node }) => node !== state.self.node),
    state.now,
  )
  state.timers.set('suspect', state.now + state.timing.suspectMs)
}

/**
 * Applies the view to this process's own membership. If `joined` has changed, the cluster evicted it and
 * readmitted it on a delayed join request. The others have taken over its work meanwhile, so it must stop.
 * (Linux dlm_controld calls that a "stateful merge".)
 */
function applyMembership(state: State, view: View): void {
  const slot = memberOf(view, state.self.node)
  const isListed = slot?.incarnation === state.self.incarnation
  if (state.life.joined !== undefined) {
    const isSameMembership = isListed && slot.joined === state.life.joined
    if (!isSameMembership) {
      loseMembership(state, `view ${view.epoch}: ${view.reason}`)
      return
    }
  }
  if (isListed) state.life.joined = slot.joined
  if (!isSelfMember(state) && !isWitness(state)) return
  state.life.joining = undefined
  state.out.emit({ kind: 'installed', view })
  if (state.activeEpoch === view.epoch) reportActivated(state)
}

/** Stops this incarnation, because the cluster continues without it. */
export function loseMembership(state: State, reason: string): void {
  state.out.emit(state.life.hasSentFinalLeave ? { kind: 'left' } : { kind: 'evicted', reason })
  end(state)
}

/** Learns a decided view, together with the newest epoch that its sender knew to be active. */
export function learnWithActive(state: State, view: View, active: number): void {
  learn(state, view)
  if (!state.life.ended && active <= epochOf(state)) noteActive(state, active)
}
