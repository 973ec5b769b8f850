/**
 * Bounds how long members continue while the store is unavailable.
 *
 * Invariant: no member acts for longer than the outage time after the start of the latest acknowledged write
 * that it knows of.
 *
 * Each such write had a view with that member, so it preceded the write that evicts the member. A process
 * that has seen the eviction therefore knows when the member stops, without any message. So does a process
 * that sees no write at all.
 *
 * Members use the whole outage time only while all of them hear each other. So a member's *ceiling* is also at most
 * the *short outage time* after that write, or after its latest heartbeat that all members of one view have granted.
 * A single member that stops granting thus stops all others, which lets a minority take over (`ghosts.ts`).
 *
 * Only writes count. A deposed primary may keep serving reads; if those counted, a member connected to it
 * would keep granting locks after its eviction on the new primary.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { deathOf } from '../model/journal.ts'
import type { MessageOf } from '../model/messages.ts'
import { DURATION_MAX } from '../model/timing.ts'
import { isMember, type ProcessId, type View } from '../model/view.ts'
import { longestLeaseMs, waitOutMs } from '../rules/agreed-timing.ts'
import { grantLease } from '../rules/heartbeat.ts'
import { finalLeavers } from '../rules/proposal-batching.ts'
import { isSelfMember, send } from '../rules/state.ts'
import { type StoreState, storeParametersOf } from './store-state.ts'
/** The outage time of a view. It always outlasts a lease, on which the member's clients may still rely. */
export function outageOf(view: View): Millis {
  const { outageMs, aloneMs } = storeParametersOf(view)
  return Math.max(view.members.length === 1 ? aloneMs : outageMs, 2 * longestLeaseMs(view))
}

/**
 * The outage time while a member is silent. It also bounds session leases (`shortLimit`), so it is no less than
 * their timeout.
 */
export function shortOutageOf(view: View): Millis {
  const timeouts = [view.timing.sessionTimeoutMs ?? 0, view.former?.sessionTimeoutMs ?? 0]
  return Math.max(storeParametersOf(view).aloneMs, 2 * longestLeaseMs(view), ...timeouts)
}

/** When the short outage time ends. Neither this member's lease nor an extended session lease may outlast it. */
export function shortLimit({ outage }: StoreState, view: View): Instant {
  const { allGrantedAt, writtenAt = allGrantedAt } = outage
  return Math.max(writtenAt, allGrantedAt) + shortOutageOf(view)
}

/** When this member stops if no write succeeds, and those that it hears now keep granting. */
export function outageEndsAt({ outage, now }: StoreState, view: View): Instant {
  const hearsAll = now - outage.allGrantedAt < view.timing.promiseMs
  const wholeAt = (outage.writtenAt ?? Number.NEGATIVE_INFINITY) + outageOf(view)
  return hearsAll ? Math.max(outage.ceiling, wholeAt) : outage.ceiling
}

/** How long this clock must wait until an outage time is over on any clock. */
export function outwaitMs(view: Pick<View, 'timing' | 'former'>, outageMs: Millis): Millis {
  return waitOutMs(view, outageMs) + view.timing.guardMs
}

/** Notes a write that began at `startedAt` or later. Its view is the installed one, or an earlier one. */
export function noteWrite(state: StoreState, view: View, startedAt: Instant): void {
  const { outage } = state
  outage.writtenAt = Math.max(outage.writtenAt ?? startedAt, startedAt)
  const ceiling = Math.min(outage.writtenAt + outageOf(view), shortLimit(state, view))
  setCeiling(state, Math.max(outage.ceiling, ceiling))
}

/**
 * Notes a grant in the installed view. A member that has left or is provably dead need not grant, so a deploy costs no
 * lock. But a majority must, and nobody is excused once the ceiling has passed: that member may have taken over
 * before its end.
 */
function noteGrant(state: StoreState, view: View, from: ProcessId, sentAt: Instant): void {
  const { outage, events, now } = state
  const grantedAt = ({ node }: ProcessId): Instant =>
    outage.grantedAt.get(node) ?? -Number.MAX_VALUE
  outage.grantedAt.set(from.node, Math.max(grantedAt(from), sentAt))
  const leavers = finalLeavers(state, view)
  const isExcused = (one: ProcessId): boolean =>
    now < outage.ceiling && (leavers.includes(one.node) || events.has(deathOf(one)))
  const needed = view.members
    .toSorted((a, b) => grantedAt(b) - grantedAt(a))
    .filter((one, rank) => 2 * rank <= view.members.length || !isExcused(one))
  outage.allGrantedAt = Math.max(outage.allGrantedAt, Math.min(...needed.map(grantedAt)))
}

/**
 * Adapts to a view with a shorter outage time. That time may count from now: others rely on it only when the view is
 * active, which is after this installation.
 */
export function shortenOutage(state: StoreState, view: View): void {
  const shortMs = shortOutageOf(view)
  state.outage.grantedAt.clear()
  setCeiling(state, Math.min(state.outage.ceiling, state.now + Math.min(outageOf(view), shortMs)))
}

/**
 * Call this at startup and after a clock jump of unknown length, when known writes may be older than they
 * seem.
 */
export function forgetWrites(state: StoreState): void {
  state.outage.writtenAt = undefined
  state.outage.allGrantedAt = Number.NEGATIVE_INFINITY
  state.outage.grantedAt.clear()
  setCeiling(state, Number.NEGATIVE_INFINITY)
  if (state.register.open !== undefined) state.register.open.sentAt = undefined
}

/** Ages all known writes and grants by the length of a clock jump. `undefined`: the length is unknown. */
export function ageWrites(state: StoreState, lostMs: Millis | undefined): void {
  if (lostMs === undefined) {
    forgetWrites(state)
    return
  }
  const { outage, register, deaths } = state
  outage.allGrantedAt -= lostMs
  outage.grantedAt.clear()
  if (deaths.writtenAt !== undefined) deaths.writtenAt -= lostMs
  if (outage.writtenAt !== undefined) outage.writtenAt -= lostMs
  if (register.open?.sentAt !== undefined) register.open.sentAt -= lostMs
  setCeiling(state, outage.ceiling - lostMs)
}

function setCeiling({ outage, lease }: StoreState, ceiling: Instant): void {
  outage.ceiling = ceiling
  lease.limit(ceiling)
}

/**
 * Answers a heartbeat with a lease grant and the age of the latest write, so one writer keeps all members
 * running.
 */
export function supportWithAge(
  state: StoreState,
  from: ProcessId,
  message: MessageOf<'heartbeat'>,
): void {
  const support = isSelfMember(state) ? grantLease(state, from, message) : undefined
  if (support === undefined) return
  const { writtenAt = Number.NEGATIVE_INFINITY } = state.outage
  const writeAgeMs = state.now - writtenAt
  send(state, from.node, writeAgeMs <= DURATION_MAX ? { ...support, writeAgeMs } : support)
}

/**
 * True for a lease grant from a member of the same view. Grants from different views must not be combined:
 * only majorities of one view are sure to intersect.
 */
export function isSupporter(
  state: StoreState,
  from: ProcessId,
  message: MessageOf<'support'>,
): boolean {
  const { view } = state.memory
  return view !== undefined && message.epoch === view.epoch && isMember(view, from)
}

/**
 * The grantor measured the age after this process sent its heartbeat, so counting back from the send time is
 * safe.
 */
export function learnWriteAge(
  state: StoreState,
  from: ProcessId,
  message: MessageOf<'support'>,
): void {
  const { view } = state.memory
  const { supported, echo, writeAgeMs } = message
  const sentAt = state.lease.sentAt(echo)
  if (view === undefined || sentAt === undefined) return
  if (supported !== state.self.incarnation || !isSupporter(state, from, message)) return
  noteGrant(state, view, from, sentAt)
  const writtenAt =
    writeAgeMs === undefined ? state.outage.writtenAt : sentAt - outwaitMs(view, writeAgeMs)
  if (writtenAt !== undefined) noteWrite(state, view, writtenAt)
}
