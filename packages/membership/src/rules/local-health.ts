/**
 * Monitors this process's own stalls, clock jumps and lease. A stalled process has not read its sockets, so
 * it must not suspect its peers yet.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { LATENESS_MAX } from '../model/limits.ts'
import { leaseMs } from '../model/timing.ts'
import { reachesQuorum } from './proposal-batching.ts'
import type { State } from './state.ts'
import { isSelfMember } from './state.ts'

/**
 * Detects a stall: a tick that is more than one heartbeat interval late.
 *
 * The process reports the stall, and does not count it as silence of its peers. It suspects nobody for the
 * next heartbeat interval, by the end of which it has read the messages queued in its sockets.
 */
export function noteLateness(state: State, ranAt: Instant): void {
  const due = state.timers.next()
  if (due === undefined) return
  // Several inputs may arrive before the late tick. The stall must count only once.
  const lateMs = state.now - Math.max(due, ranAt)
  const { heartbeatMs } = state.timing
  if (lateMs > heartbeatMs / 4)
    state.condition.lateness = Math.min(LATENESS_MAX, state.condition.lateness + 1)
  if (lateMs > heartbeatMs) onStall(state, lateMs)
}

function onStall(state: State, forMs: Millis): void {
  state.out.observe({ kind: 'away', forMs })
  state.members.forgive(forMs, state.now)
  state.voters.forgive(forMs, state.now)
  deferSuspicion(state)
}

function deferSuspicion(state: State): void {
  state.evidence.judgeFrom = state.now + state.timing.heartbeatMs
}

/**
 * The monotonic clock may have missed `lostMs`, so this process's lease expires that much earlier. Grants to
 * others, and waits for their leases, are not shortened: if it was only a wall clock step, no time has passed
 * for them.
 */
export function onClockJumped(state: State, lostMs: Millis | undefined): void {
  state.out.observe({ kind: 'clock-jumped' })
  if (lostMs === undefined) state.lease.void()
  else state.lease.age(lostMs)
  deferSuspicion(state)
  state.timers.set('heartbeat', state.now)
}

/**
 * True when exactly half of a cluster on a store has missed a heartbeat, as when one of two has died. The other
 * half renews its leases only after the eviction, so more patience would cost its locks too.
 */
export function isEvictionUrgent({ memory: { view }, members, timing, now }: State): boolean {
  if (view?.store === undefined) return false
  const silent = view.members.filter(
    ({ node }) => members.silentMs(node, now) > 1.5 * timing.heartbeatMs,
  )
  return 2 * silent.length === view.members.length
}

/** Runs the failure detectors and reports changes, unless suspicion is deferred. */
export function judgePeers(state: State): void {
  if (state.now < state.evidence.judgeFrom) {
    state.timers.set('suspect', state.evidence.judgeFrom)
    return
  }
  const isUrgent = isEvictionUrgent(state)
  const hadQuorum = reachesQuorum(state)
  const members = state.members.judge(state.now, state.condition.lateness, isUrgent)
  const voters = state.voters.judge(state.now, state.condition.lateness)
  // After an outage of the network, connections return one by one. The first ones must not evict the rest.
  if (!hadQuorum && members.length > 0 && reachesQuorum(state))
    state.evidence.evictFrom = state.now + state.timing.suspectMs
  for (const { node, isSuspect } of members) {
    const silentMs = state.members.silentMs(node, state.now)
    state.out.observe(isSuspect ? { kind: 'suspect', node, silentMs } : { kind: 'reachable', node })
  }
  // The leader waits for the reports of the others, and a quorum may be gone. So the next heartbeat is due at once.
  if (members.length + voters.length > 0) state.timers.set('heartbeat', state.now)
  const next = [
    state.members.next(state.condition.lateness, isUrgent),
    state.voters.next(state.condition.lateness),
  ]
  const times = next.filter((at) => at !== undefined)
  const earliest = Math.min(...times)
  if (times.length === 0) state.timers.clear('suspect')
  else state.timers.set('suspect', Math.max(earliest, state.now + 1))
}

/** Reports when the lease runs low, ends, or is long enough again. */
export function reportLease(state: State): void {
  const { until } = state.lease
  const mayAct = isSelfMember(state) && !state.life.hasSentFinalLeave
  const leftMs = until === undefined || !mayAct ? 0 : Math.max(0, until - state.now)
  const third = leaseMs(state.timing) / 3
  const before = state.condition.leaseMood
  state.condition.leaseMood = leaseStatusOf(leftMs, third)
  if (until !== undefined && leftMs > 0) {
    const next = leftMs > third ? until - third : until
    // The timer must be in the future: rounding could otherwise cause a busy loop.
    state.timers.set('lease', Math.max(next, state.now + 1))
  }
  if (before === state.condition.leaseMood) return
  if (state.condition.leaseMood === 'safe') state.out.observe({ kind: 'safe' })
  if (state.condition.leaseMood === 'none') state.out.observe({ kind: 'lease-lost' })
  if (state.condition.leaseMood === 'jeopardy')
    state.out.observe({ kind: 'jeopardy', remainingMs: leftMs })
}

function leaseStatusOf(leftMs: Millis, third: Millis): State['condition']['leaseMood'] {
  if (leftMs <= 0) return 'none'
  return leftMs > third ? 'safe' : 'jeopardy'
}
