import { isQuorum } from '../model/quorum.ts'
import type { View } from '../model/view.ts'
import type { Leadership, VoterState } from './voter-state.ts'

/**
 * True when a quorum of the voters of `next` has sent a message since the leader began to plan the
 * reconfiguration.
 *
 * The failure detector considers a node alive until `suspectMs` after its death. If the next quorum needed
 * such a node and its disk were lost, no view could ever follow. So the leader polls the new voters first.
 */
export function hasAnsweredPoll(state: VoterState, leadership: Leadership, next: View): boolean {
  if (leadership.poll === undefined || state.now >= leadership.poll.until) {
    const disks = new Set([state.memory.storageId])
    leadership.poll = { disks, until: state.now + state.timing.suspectMs }
    // Voters answer a heartbeat at once. Other members are counted at their own next heartbeat.
    state.timers.set('heartbeat', state.now)
  }
  const { disks } = leadership.poll
  const present = next.voters.filter(({ storageId }) => disks.has(storageId))
  const names = present.map(({ node }) => node)
  return isQuorum(next, names)
}

/** Counts any message as a poll response for the sender's storage id. */
export function noteDisk({ role: { current } }: VoterState, storageId: string | undefined): void {
  if (current.kind === 'leader') current.poll?.disks.add(storageId)
}
