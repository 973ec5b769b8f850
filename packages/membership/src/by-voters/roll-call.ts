import { isQuorum } from '../model/quorum.ts'
import type { View } from '../model/view.ts'
import type { Leadership, VoterState } from './voter-state.ts'

/**
 * True when a quorum of the voters of `next` has spoken since the leader began to plan a change of the voters.
 *
 * The failure detector takes a node for alive until `suspectMs` after its death. If the next quorum needed
 * such a node, and its disk is lost, no view could ever follow. So the leader calls the roll first.
 */
export function hasAnsweredRollCall(
  state: VoterState,
  leadership: Leadership,
  next: View,
): boolean {
  if (leadership.rollCall === undefined || state.now >= leadership.rollCall.until) {
    const disks = new Set([state.memory.storageId])
    leadership.rollCall = { disks, until: state.now + state.timing.suspectMs }
    // Voters answer a heartbeat at once. Other members are heard with their own next heartbeat.
    state.timers.set('heartbeat', state.now)
  }
  const { disks } = leadership.rollCall
  const present = next.voters.filter(({ storageId }) => disks.has(storageId))
  const names = present.map(({ node }) => node)
  return isQuorum(next, names)
}

/** Counts any message as the answer of its sender's disk. */
export function noteDisk({ role: { current } }: VoterState, storageId: string | undefined): void {
  if (current.kind === 'leader') current.rollCall?.disks.add(storageId)
}
