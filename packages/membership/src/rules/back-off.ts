import type { Millis, NodeName } from '@holdfast/primitives'
import { ADDRESSES_MAX } from '../model/limits.ts'
import { isMember, isSameProcess, type ProcessId, type View } from '../model/view.ts'
import type { State } from './state.ts'

/** The number of recent evictions allowed without backoff. */
const FREE_EVICTIONS = 2
/**
 * The longest backoff, and the time without an eviction after which a name's count resets. Both are in lease
 * durations (`promiseMs`).
 */
const BACKOFF_MAX = 8
const RESET_AFTER = 20
/** Evictions that are more lease durations apart leave time for a recovery. */
const IN_A_ROW = 2

/**
 * Counts evictions per node name. A crash-looping process forces a view change each time, so its admission
 * backs off exponentially. Every process counts from the views that it sees, so the next leader has a count
 * too. A wrong count only delays an admission.
 */
export function countEvictions(state: State, before: View, view: View): void {
  const isInRow = followsEviction(state)
  for (const member of before.members) {
    const isEvicted = view.ghosts.some((ghost) => isSameProcess(ghost, member))
    if (isMember(view, member) || !isEvicted) continue
    const count = recentEvictions(state, member.node) + 1
    if (state.peers.evictions.size >= ADDRESSES_MAX) state.peers.evictions.clear()
    state.peers.evictions.set(member.node, { count, last: state.now })
    state.peers.lastEviction = { at: state.now, isInRow }
  }
}

/**
 * True when the view after `base` must admit nobody, so that a recovery can end. It needs every member of an active
 * view. A crash loop under ever new names, as on a store, would put a dying member into each one.
 *
 * So a removal that soon follows an eviction comes alone, and such a view gets some time once it is active.
 * `stay`: the members that the next view keeps.
 */
export function yieldsToRecovery(state: State, base: View, stay: readonly ProcessId[]): boolean {
  const { now, timing, peers, self } = state
  // A voter that leads may have to admit itself.
  if (!stay.some((member) => isSameProcess(member, self))) return false
  if (stay.length < base.members.length) return followsEviction(state)
  const isJustActive = now - (peers.activatedAt ?? now) < timing.heartbeatMs
  return isJustActive && base.ghosts.length > 0 && peers.lastEviction?.isInRow === true
}

function followsEviction({ now, timing, peers }: State): boolean {
  return now - (peers.lastEviction?.at ?? -Infinity) < IN_A_ROW * timing.promiseMs
}

function recentEvictions({ peers, now, timing }: State, node: NodeName): number {
  const known = peers.evictions.get(node)
  return known === undefined || now - known.last > RESET_AFTER * timing.promiseMs ? 0 : known.count
}

/** How long the name has to wait before its next admission; 0 when the leader may admit it now. */
export function backoffMs(state: State, node: NodeName): Millis {
  const known = state.peers.evictions.get(node)
  // A voter that leads may have to admit itself.
  if (known === undefined || known.count <= FREE_EVICTIONS || node === state.self.node) return 0
  const leaseDurations = Math.min(BACKOFF_MAX, 2 ** (known.count - FREE_EVICTIONS - 1))
  return Math.max(0, known.last + leaseDurations * state.timing.promiseMs - state.now)
}

/**
 * How long a process must have been a member before it gets a vote. A dead process keeps its vote. Without
 * this wait, two processes that die soon after each start could cost the others their quorum.
 */
export function probationMs(state: State, node: NodeName): Millis {
  const leaseDurations = Math.min(BACKOFF_MAX, 2 ** recentEvictions(state, node))
  return leaseDurations * state.timing.promiseMs
}
