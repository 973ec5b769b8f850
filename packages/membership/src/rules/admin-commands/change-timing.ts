import {
  checkTiming,
  isSameTiming,
  leaseErrors,
  type MembershipTiming,
  ORDERED_PROMISE_MAX,
  TIMING_FAST,
} from '../../model/timing.ts'
import { parseTiming } from '../../model/timing-profiles.ts'
import { withTiming } from '../agreed-timing.ts'
import type { CommandParser } from './command.ts'

/** Changes the timing of the whole cluster. `agreed-timing.ts` says why that is safe. */
export const changeTiming: CommandParser = (tokens) => {
  const timing = parseTiming(tokens)
  if (timing === undefined) return undefined
  return {
    isDone: (view) => isSameTiming(view.timing, timing),
    errorOf(view) {
      const broken = checkTiming(timing)
      const errors = broken.length > 0 ? broken : risksOf(timing, view.timing)
      return errors.length > 0 ? errors.join('; ') : undefined
    },
    execute(view) {
      // Leases may still be running under the previous timing, and at most two timings may be in use.
      return view.former === undefined ? withTiming(view, timing) : view
    },
  }
}

const FLOORED = ['guardMs', 'suspectMs', 'electionMs', 'installMs', 'retryMs'] as const
const CAPPED = ['promiseMs', 'electionMs', 'installMs'] as const

/**
 * A cluster that cannot agree on a view cannot revert a timing, and a shorter guard would not cover
 * undetected clock jumps. So a command must not lower these durations below those of `fast`, nor raise
 * timeouts so far that the cluster seems dead.
 */
function risksOf(timing: MembershipTiming, current: MembershipTiming): readonly string[] {
  const risks = FLOORED.filter(
    (field) => timing[field] < Math.min(TIMING_FAST[field], current[field]),
  ).map((field) => `${field} must be at least ${TIMING_FAST[field]}`)
  if (timing.electionMs < 2 * timing.heartbeatMs)
    risks.push('electionMs must be at least 2 heartbeatMs')
  if (timing.batchMs > timing.heartbeatMs) risks.push('batchMs must not exceed heartbeatMs')
  risks.push(...leaseErrors(timing))
  const longest = Math.max(ORDERED_PROMISE_MAX, current.promiseMs)
  const tooLong = CAPPED.filter((field) => timing[field] > Math.max(longest, current[field]))
  return [...risks, ...tooLong.map((field) => `${field} must be at most ${longest}`)]
}
