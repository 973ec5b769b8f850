import { epochOf } from '../rules/state.ts'
import { forgetLeader, stepDown } from './leader-contact.ts'
import type { VoterState } from './voter-state.ts'

/**
 * Watches for a disk that hangs: a write that neither succeeds nor fails.
 *
 * A voter must store its answers before it sends them, so a voter with a hung disk cannot install a view in
 * time. The leader evicts such a voter. A leader with a hung disk would have no leader that evicts it. So a
 * process gives up the lead, and does not ask for it, while a write takes longer than `installMs`. The
 * process stays a member while the voters support it, and may lead again when the disk answers.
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
  // Only the founder may propose the first view, so it stays a candidate until the disk answers.
  const isReplaceable = epochOf(state) > 0
  if (isHung && isReplaceable && state.role.current.kind !== 'follower') resign(state)
}

function resign(state: VoterState): void {
  stepDown(state)
  // The next leader activates the view. A process that repeats the view would look like a leader.
  state.waits.activation = undefined
  forgetLeader(state)
}
