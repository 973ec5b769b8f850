/**
 * Keeps leases safe across timing changes.
 *
 * Invariant: a lease's holder and its grantors use the same durations, whatever options they were started
 * with. So the timing is part of the agreed view. Otherwise a member configured for 10 s leases could keep
 * acting after its voters' 3 s grants had expired and its work was taken over.
 *
 * Why a change is safe ("former" is the timing before it):
 *
 * - A lease uses the timing of the view in which its heartbeat was sent. A voter replies only in that same
 *   view, so its grant has the duration from which the lease was computed.
 * - No lease of the former timing starts after the decision, because a quorum had stopped granting by then.
 * - From when it learns of the change, a process waits for the former lease duration, on any clock. Then all
 *   former leases have expired. Until then every view carries the former duration and drift bound, and no
 *   second change may follow.
 * - So no grant lasts longer than `longestLeaseMs` of the latest view. Grants that a restarted voter has
 *   forgotten, and those of an earlier voter set, are assumed to last that long.
 * - A voter grants no longer a lease than its persisted view allows (`answerHeartbeat`), so it knows that
 *   bound after a restart.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { givenTiming } from '../model/given-timing.ts'
import {
  extensionMs,
  isSameTiming,
  type MembershipTiming,
  outlastMs,
  waitMs,
  withLegacyRho,
  withoutGrace,
  withSessionTimeout,
} from '../model/timing.ts'
import { nameTiming } from '../model/timing-profiles.ts'
import type { View } from '../model/view.ts'
import { halt, type State } from './state.ts'

/** The longest duration of any lease grant that may be running in this view. */
export function longestLeaseMs({ timing, former }: View): Millis {
  return Math.max(timing.promiseMs, former?.promiseMs ?? 0)
}

/** How long to wait locally until a grant's remaining time has passed on any clock. */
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
  return state.now + waitOutMs(view, view.former.promiseMs + outlastMs(view.former))
}

/** The view with another timing. `former` covers the leases of each timing that the view had. */
export function withTiming(view: View, timing: MembershipTiming): View {
  if (isSameTiming(view.timing, timing)) return view
  const { timing: last, former: earlier = last } = view
  const promiseMs = longestLeaseMs(view)
  const graceMs = Math.max(last.graceMs ?? 0, earlier.graceMs ?? 0)
  const extendedMs = Math.max(extensionMs(last), extensionMs(earlier))
  const former = {
    epoch: view.epoch,
    promiseMs,
    rho: worstRho(view),
    ...(graceMs > 0 && { graceMs }),
    ...(extendedMs > 0 && { sessionTimeoutMs: promiseMs + graceMs + extendedMs }),
  }
  return { ...view, timing: withSessionTimeout(timing, timing.sessionTimeoutMs), former }
}

/** An ordinary change of the timing, so members of 0.5.0 follow it, and `former` covers their leases. */
export function withConvertedGrace(view: View, reasons: string[]): View {
  if (!view.timing.graceMs || view.former !== undefined) return view
  reasons.push('the grace period became a session timeout')
  return withTiming(view, withoutGrace(view.timing))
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
 * Halts a process whose configured timing differs from its cluster's. The check runs once, at first contact
 * with a leader, because only then is its view current. Later changes come from admin commands, and the
 * process follows them.
 */
export function compareGivenTiming(state: State): void {
  if (state.life.hasMetLeader || state.leader === undefined) return
  state.life.hasMetLeader = true
  haltOnTimingMismatch(state, state.timing)
}

export function haltOnTimingMismatch(state: State, timing: MembershipTiming): void {
  const given = givenTiming(state.options, timing)
  // The same options must start a node before and after its cluster takes the new default of rho.
  if (isSameTiming(withLegacyRho(withoutGrace(given)), withLegacyRho(withoutGrace(timing)))) return
  const [mine, agreed] = [nameTiming(given), nameTiming(timing)]
  const setting = given.sessionTimeoutMs === timing.sessionTimeoutMs ? 'timing' : 'session timeout'
  halt(
    state,
    `this node was given the timing ${mine}, but its cluster has agreed on ${agreed}: start the node ` +
      `without a ${setting}, or change that of the whole cluster with "holdfast timing ${mine}"`,
  )
}
