/**
 * The leader polls the next voters before it proposes them.
 *
 * The failure detector considers a node alive until `suspectMs` after its death. If the next quorum needed
 * such a node and its disk were lost, no view could ever follow.
 *
 * Invariant: a disk counts only if its process was alive after the leader chose those voters. The arrival of a
 * message proves no such thing, because it may be a late one. So the leader's heartbeats carry a nonce, and each
 * process with a disk echoes the last nonce that it has received in all its messages.
 */
import { fnv1a } from '@holdfast/primitives'
import type { MembershipMessage } from '../model/messages.ts'
import { isQuorum } from '../model/quorum.ts'
import { isSameElectorate, type View } from '../model/view.ts'
import type { Leadership, Poll, VoterState } from './voter-state.ts'

/** True when a quorum of the voters of `next` has answered. Begins a poll if none is open for them. */
export function hasAnsweredPoll(state: VoterState, leadership: Leadership, next: View): boolean {
  const open = openPoll(state)
  leadership.poll = open && isSameElectorate(open.next, next) ? open : beginPoll(state, next)
  const { disks } = leadership.poll
  const present = next.voters.filter(({ storageId }) => disks.has(storageId))
  const names = present.map(({ node }) => node)
  return isQuorum(next, names)
}

/** Voters answer a heartbeat at once. Other nodes are counted at their own next heartbeat or join request. */
function beginPoll(state: VoterState, next: View): Poll {
  state.timers.set('heartbeat', state.now)
  return {
    next,
    nonce: 1 + fnv1a(`${state.self.incarnation} ${state.now}`),
    disks: new Set([state.memory.storageId]),
    until: state.now + state.timing.suspectMs,
  }
}

export function openPoll({ role: { current }, now }: VoterState): Poll | undefined {
  const poll = current.kind === 'leader' ? current.poll : undefined
  return poll !== undefined && now < poll.until ? poll : undefined
}

/** Notes a leader's nonce, or counts the message as an answer to this leader's poll. */
export function notePoll(state: VoterState, message: MembershipMessage): void {
  if (message.kind === 'heartbeat' && message.poll !== undefined) state.life.polled = message.poll
  const poll = openPoll(state)
  if (poll === undefined) return
  // A node of 0.5.0 echoes nothing, so each of its messages counts.
  const { polled = poll.nonce, storageId } = message
  if (polled === poll.nonce) poll.disks.add(storageId)
}
