/** What a process's options say about the timing. The session timeout is given, or left out, on its own. */
import type { MembershipOptions } from './options.ts'
import { type MembershipTiming, TIMING_DEFAULT, withSessionTimeout } from './timing.ts'

/** The timing that the options ask for, with that of `base` for whatever they leave out. */
export function givenTiming(options: MembershipOptions, base: MembershipTiming): MembershipTiming {
  const { timing = base, sessionTimeoutMs = timing.sessionTimeoutMs } = options
  // A node's settings cannot name a grace period, so a profile must not conflict with a stored one.
  const { graceMs = base.graceMs } = timing
  const whole = graceMs === undefined ? timing : { ...timing, graceMs }
  return withSessionTimeout(whole, sessionTimeoutMs ?? base.sessionTimeoutMs)
}

/** The timing of a cluster that this process bootstraps. */
export function initialTiming(options: MembershipOptions): MembershipTiming {
  return givenTiming(options, withSessionTimeout(TIMING_DEFAULT, options.defaultSessionTimeoutMs))
}
