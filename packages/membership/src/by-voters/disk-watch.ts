import { epochOf } from '../rules/state.ts'
import { forgetLeader, stepDown } from './leader-contact.ts'
import type { VoterState } from './voter-state.ts'

/**
 * Detects a hung disk: a write that neither succeeds nor fails.
 *
 * A voter must persist its replies before sending them, so with a hung disk it cannot install a view in time,
 * and the leader evicts it. But nobody would evict a leader with a hung disk. So a process steps down, and
 * does not campaign, while a write takes longer than `installMs`. It stays a member while the voters renew
 * its lease, and may lead again when the disk recovers.
 */
export function watchDisk(state: VoterState): void {
  const { writingSince } = state.out
  const hangsFrom = writingSince === undefined ? undefined : writingSince + state.timing.installMs
  if (hangsFrom === undefined) state.timers.clear('disk')
  else if (state.now < hangsFrom) state.timers.set('disk', hangsFrom)
  const isHung = hangsFrom !== undefined && state.now >= hangsFrom
  if (isHung !== state.condition.isDiskHung) {
    state.condition.isDiskHung = isHung
    state.out.observe({ kind: isHung ? 'disk-hangs' : 'disk-answers' })
  }
  // Only the bootstrap proposer may propose the first view, so it stays a candidate until the disk recovers.
  const isReplaceable = epochOf(state) > 0
  if (isHung && isReplaceable && state.role.current.kind !== 'follower') resign(state)
}

function resign(state: VoterState): void {
  stepDown(state)
  // The next leader activates the view. A process that repeats the view would look like a leader.
  state.waits.activation = undefined
  forgetLeader(state)
}
