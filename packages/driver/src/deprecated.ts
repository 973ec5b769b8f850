/** What this package keeps for programs that were written against an earlier release. */
import type { Millis } from '@holdfast/primitives'
import { CLOCK_JUMP_MS as JUMP_MS } from './clock-guard.ts'

/**
 * The default threshold above which a `ClockGuard` reports a clock jump.
 * @deprecated Use `UNNOTICED_MS_MAX`.
 */
export const CLOCK_JUMP_MS: Millis = JUMP_MS

/** The outdated members of `DriveOptions`. */
export interface DeprecatedDriveOptions {
  /**
   * How many inputs may wait. With it, `push` returns `false` exactly when it drops the input.
   * @deprecated Use `lanes`, and hold back when `push` returns `false`. No input is lost then.
   */
  readonly inboxMax?: number
}
