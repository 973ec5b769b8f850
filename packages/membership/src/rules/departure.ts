import type { Millis } from '@holdfast/primitives'
import type { MessageOf } from '../model/messages.ts'
import { isMember, memberOf, type ProcessId } from '../model/view.ts'
import { electorateOf, end, epochOf, isSelfMember, type State, send } from './state.ts'

/**
 * Starts a graceful leave, which has two steps. First a view marks this member as leaving, and it hands over
 * its work. Then it sends its final leave message (`goodbye`), and a later view removes it.
 *
 * `electorate.ts` decides what happens to its vote. With `permanent` it always gives up its vote, provided
 * that the others have a quorum without it.
 */
export function onLeave(state: State, permanent: boolean): void {
  if (state.life.leaving !== undefined) return
  state.life.leaving = { permanent }
  if (!isSelfMember(state)) {
    depart(state)
    return
  }
  requestLeave(state)
}

/**
 * Begins a handover that nobody else takes part in, as that of `joinCluster`.
 *
 * Invariant: while this process may continue in a handover, no view after the one in which it began is active. Any such
 * view might give away work that the caller is still finishing. So the process does not acknowledge them, and the barrier
 * of `activation.ts` waits.
 */
export function onHandOver(state: State, withinMs: Millis): void {
  if (state.life.handover !== undefined || state.life.hasSentFinalLeave) return
  state.life.handover = { epoch: epochOf(state), until: state.now + withinMs }
  state.timers.set('hand-over', state.now + withinMs)
}

export function onHandoverTimeout(state: State): void {
  onLeave(state, false)
  if (!state.life.ended) onHandedOver(state)
}

/** True while this process must not acknowledge the view that it has installed. */
export function withholdsView(state: State): boolean {
  const { handover, hasSentFinalLeave } = state.life
  return handover !== undefined && !hasSentFinalLeave && epochOf(state) > handover.epoch
}

/** The excuse outlasts the handover by the time that an acknowledgement may take. */
export function handoverPart({ life, now, timing }: State): { readonly isHandingOver?: true } {
  const isExcused = life.handover !== undefined && now < life.handover.until + timing.installMs
  return isExcused ? { isHandingOver: true } : {}
}

/**
 * The caller has handed over all work. From now on this process does not act, whatever the cluster answers.
 */
export function onHandedOver(state: State): void {
  const { handover, hasSentFinalLeave } = state.life
  if (handover && !hasSentFinalLeave) state.life.handover = { ...handover, until: state.now }
  state.timers.clear('hand-over')
  state.life.hasSentFinalLeave = true
  if (!isSelfMember(state)) {
    depart(state)
    return
  }
  requestLeave(state)
}

function depart(state: State): void {
  state.out.emit({ kind: 'left' })
  end(state)
}

/** Repeats the request to leave until a view answers it. */
export function requestLeave(state: State): void {
  const { view } = state.memory
  if (view === undefined || !isSelfMember(state)) return
  const isMarked = memberOf(view, state.self.node)?.leaving === true
  const isAnswered = isMarked && !state.life.hasSentFinalLeave
  if (isAnswered) {
    state.timers.clear('leave')
    return
  }
  state.timers.set('leave', state.now + state.timing.retryMs)
  const stage = state.life.hasSentFinalLeave ? 'goodbye' : 'leaving'
  const permanent = state.life.leaving?.permanent ?? false
  for (const { node } of electorateOf(state).voters)
    send(state, node, { kind: 'leave', stage, permanent })
}

/** Every voter keeps the request, so a change of leader does not lose it. */
export function onLeaveRequest(state: State, from: ProcessId, message: MessageOf<'leave'>): void {
  const { view } = state.memory
  if (view === undefined || !isMember(view, from)) return
  const known = state.pending.leaves.get(from.node)
  const isGoodbye = message.stage === 'goodbye' || known?.stage === 'goodbye'
  state.pending.leaves.set(from.node, {
    incarnation: from.incarnation,
    stage: isGoodbye ? 'goodbye' : 'leaving',
    permanent: message.permanent,
  })
}
