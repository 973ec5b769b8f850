import type { Instant, Millis } from '@holdfast/primitives'
import { isSameTiming, type MembershipTiming, waitMs, withLegacyRho } from '../model/timing.ts'
import { nameTiming } from '../model/timing-words.ts'
import type { View } from '../model/view.ts'
import { halt, type State } from './state.ts'

/**
 * The timing is a part of the agreed view, because the lease inequality compares the clocks of two nodes. A
 * member and a voter of one view use the same lengths, whatever options they were started with.
 *
 * Why a change of the timing is safe ("former" is the timing before the change):
 *
 * - A lease uses the timing of the view in which its heartbeat was sent. A voter answers only in that same
 *   view, so its promise has the length from which the lease was computed.
 * - No lease of the former timing begins after the decision, since a quorum had stopped its support by
 *   then.
 * - A process waits for the former promise, on any clock, from the moment when it learns of the change.
 *   Then all leases of the former timing are over. Until then every view names the former promise and clock
 *   rate, and no second change may follow.
 * - So every lease rests on a promise of at most `longestPromiseMs` of the newest view. A voter that forgot
 *   its promises in a restart answers for that long. So do the voters of an earlier electorate.
 * - A voter promises no longer than the view on its disk says (`onHeartbeat`). So it knows after a restart
 *   for how long it has to answer.
 */
export function longestPromiseMs({ timing, former }: View): Millis {
  return Math.max(timing.promiseMs, former?.promiseMs ?? 0)
}

/** How long this clock must wait until a remaining promise is over on any clock. */
export function waitOutMs(view: Pick<View, 'timing' | 'former'>, remaining: Millis): Millis {
  return waitMs({ rho: worstRho(view) }, remaining)
}

export function worstRho({ timing, former }: Pick<View, 'timing' | 'former'>): number {
  return Math.max(timing.rho, former?.rho ?? 0)
}

/** The instant, by this clock, at which the last lease of the view's former timing is over. */
export function formerTimingOverAt(state: State, before: View | undefined, view: View): Instant {
  if (view.former === undefined) return state.now
  const isKnown = before?.former?.epoch === view.former.epoch
  if (isKnown) return state.waits.formerTimingUntil
  return state.now + waitOutMs(view, view.former.promiseMs + (view.former.graceMs ?? 0))
}

/** The timing of the view after `base`. It drops the former timing as soon as no lease can rest on it. */
export function nextTiming(
  state: State,
  { timing, former }: View,
): Pick<View, 'timing' | 'former'> {
  const isInUse = former !== undefined && state.now < state.waits.formerTimingUntil
  return isInUse ? { timing, former } : { timing }
}

/**
 * Halts a process that was started with another timing than its cluster has. The comparison happens once,
 * when the process first hears a leader, because only then is its view the newest. Later changes are orders
 * of an operator, and the process follows them.
 */
export function compareGivenTiming(state: State): void {
  if (state.life.hasMetLeader || state.leader === undefined) return
  state.life.hasMetLeader = true
  haltUnlessGiven(state, state.timing)
}

export function haltUnlessGiven(state: State, timing: MembershipTiming): void {
  const given = state.options.timing
  // The same options must start a node before and after its cluster takes the new default of rho.
  if (given === undefined || isSameTiming(withLegacyRho(given), withLegacyRho(timing))) return
  const [mine, agreed] = [nameTiming(given), nameTiming(timing)]
  halt(
    state,
    `this node was given the timing ${mine}, but its cluster has agreed on ${agreed}: start the node ` +
      `without a timing, or change that of the whole cluster with "holdfast timing ${mine}"`,
  )
}
