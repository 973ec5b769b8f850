import type { Millis, NodeName } from '@holdfast/primitives'
import { ADDRESSES_MAX } from '../model/limits.ts'
import { isMember, isSameProcess, type View } from '../model/view.ts'
import type { State } from './state.ts'

/** The number of recent evictions allowed without backoff. */
const FREE_EVICTIONS = 2
/**
 * The longest backoff, and the time without an eviction after which a name's count resets. Both are in lease
 * durations (`promiseMs`).
 */
const BACKOFF_MAX = 8
const RESET_AFTER = 20

/**
 * Counts evictions per node name. A crash-looping process forces a view change each time, so its admission
 * backs off exponentially. Every process counts from the views that it sees, so the next leader has a count
 * too. A wrong count only delays an admission.
 */
export function countEvictions(state: State, before: View, view: View): void {
  for (const member of before.members) {
    const isEvicted = view.ghosts.some((ghost) => isSameProcess(ghost, member))
    if (isMember(view, member) || !isEvicted) continue
    const count = recentEvictions(state, member.node) + 1
    if (state.peers.evictions.size >= ADDRESSES_MAX) state.peers.evictions.clear()
    state.peers.evictions.set(member.node, { count, last: state.now })
  }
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
