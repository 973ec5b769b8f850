/**
 * The outage time: no member acts for longer than that after the start of the newest acknowledged write that it knows of.
 *
 * Each such write had a view with that member, so it came before the write that evicts the member. A process that has
 * seen the eviction therefore knows when the member stops, without any message. So does a process that sees no write at all.
 *
 * Only writes count, because a server that has lost its place in a failover may go on to answer reads.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { MessageOf } from '../model/messages.ts'
import { LENGTH_MAX } from '../model/timing.ts'
import { isMember, type ProcessId, type View } from '../model/view.ts'
import { longestPromiseMs, waitOutMs } from '../rules/agreed-timing.ts'
import { promiseSupport } from '../rules/heartbeat.ts'
import { isSelfMember, send } from '../rules/state.ts'
import { type StoreState, termsOf } from './store-state.ts'
/** The outage time of a view. It always outlasts a lease, which the member's clients may still trust. */
export function outageOf(view: View): Millis {
  const { outageMs, aloneMs } = termsOf(view)
  return Math.max(view.members.length === 1 ? aloneMs : outageMs, 2 * longestPromiseMs(view))
}

/** How long this clock must wait until an outage time is over on any clock. */
export function outwaitMs(view: Pick<View, 'timing' | 'former'>, outageMs: Millis): Millis {
  return waitOutMs(view, outageMs) + view.timing.guardMs
}

/** Notes a write that began at `startedAt` or later. Its view is the installed one, or an earlier one. */
export function noteWrite(state: StoreState, view: View, startedAt: Instant): void {
  const { outage } = state
  outage.writtenAt = Math.max(outage.writtenAt ?? startedAt, startedAt)
  setCeiling(state, Math.max(outage.ceiling, outage.writtenAt + outageOf(view)))
}

/**
 * Adapts to a view with a shorter outage time. That time may count from now: others rely on it only when the view is
 * active, which is after this installation.
 */
export function shortenOutage(state: StoreState, view: View): void {
  setCeiling(state, Math.min(state.outage.ceiling, state.now + outageOf(view)))
}

/** Call this at the start, and when the clock has stood still. Each known write may be older than it seems then. */
export function forgetWrites(state: StoreState): void {
  state.outage.writtenAt = undefined
  setCeiling(state, Number.NEGATIVE_INFINITY)
  if (state.register.open !== undefined) state.register.open.sentAt = undefined
}

/** Counts time that the clock has missed against each known write. `undefined`: nobody knows how much. */
export function ageWrites(state: StoreState, lostMs: Millis | undefined): void {
  if (lostMs === undefined) {
    forgetWrites(state)
    return
  }
  const { outage, register, deaths } = state
  if (deaths.writtenAt !== undefined) deaths.writtenAt -= lostMs
  if (outage.writtenAt !== undefined) outage.writtenAt -= lostMs
  if (register.open?.sentAt !== undefined) register.open.sentAt -= lostMs
  setCeiling(state, outage.ceiling - lostMs)
}

function setCeiling({ outage, lease }: StoreState, ceiling: Instant): void {
  outage.ceiling = ceiling
  lease.limit(ceiling)
}

/** Answers a heartbeat with support, and with the age of the newest write. So one member that writes keeps all going. */
export function supportWithAge(
  state: StoreState,
  from: ProcessId,
  message: MessageOf<'heartbeat'>,
): void {
  const support = isSelfMember(state) ? promiseSupport(state, from, message) : undefined
  if (support === undefined) return
  const { writtenAt = Number.NEGATIVE_INFINITY } = state.outage
  const writeAgeMs = state.now - writtenAt
  send(state, from.node, writeAgeMs <= LENGTH_MAX ? { ...support, writeAgeMs } : support)
}

/**
 * True for the support of a member in the same view. The support of an earlier view must not add up with it, because
 * only two majorities of one view are sure to share a member.
 */
export function isSupporter(
  state: StoreState,
  from: ProcessId,
  message: MessageOf<'support'>,
): boolean {
  const { view } = state.memory
  return view !== undefined && message.epoch === view.epoch && isMember(view, from)
}

/** The supporter measured the age after this process had sent its heartbeat, so the age counts back from then. */
export function learnWriteAge(
  state: StoreState,
  from: ProcessId,
  message: MessageOf<'support'>,
): void {
  const { view } = state.memory
  const { supported, echo, writeAgeMs } = message
  const sentAt = state.lease.sentAt(echo)
  if (view === undefined || sentAt === undefined || writeAgeMs === undefined) return
  if (supported !== state.self.incarnation || !isSupporter(state, from, message)) return
  noteWrite(state, view, sentAt - outwaitMs(view, writeAgeMs))
}
