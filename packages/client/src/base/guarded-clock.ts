import { type Clock, createClockGuard, createSystemClock } from '@holdfast/driver'
import type { Instant, Millis } from '@holdfast/primitives'
import { timeOfDay } from '@holdfast/transport/timers'

/** The clock of a session. */
export interface SessionClock {
  /** The monotonic clock, ms. */
  now(): Instant
  /**
   * The number of clock jumps (suspends or steps) that the monotonic clock does not show. Several sessions
   * share a clock, and each compares the count with the last one that it saw.
   */
  jumps(): number
  /**
   * The total length of all counted jumps, in ms, which is treated as elapsed time. Without it, any jump
   * loses all locks.
   */
  lostMs?(): number
  /**
   * Fast path: true if `jumps` was called less than a millisecond ago and still returns this count. Default:
   * never.
   */
  stands?(jumps: number): boolean
}

/** A monotonic clock that counts and measures suspends and forward steps of the wall clock. */
export function createGuardedClock(
  clock: Pick<Clock, 'now' | 'readings'>,
  readWall: () => Millis = timeOfDay,
): Required<SessionClock> {
  const guard = createClockGuard(clock)
  let last = 0
  let wall = 0
  let jumps = 0
  let totalMs = 0
  return {
    now: () => {
      last = clock.now()
      return last
    },
    jumps: () => {
      wall = readWall()
      const lostMs = guard.isSteady(last, wall) ? undefined : guard.check()
      if (lostMs === undefined) return jumps
      totalMs += lostMs
      jumps += 1
      return jumps
    },
    lostMs: () => totalMs,
    // Wrong only if the wall clock is stepped back to exactly this millisecond.
    stands: (known) => known === jumps && readWall() === wall,
  }
}

let shared: Required<SessionClock> | undefined

/** The clocks of this machine. All sessions of the process share them, because the guard makes system calls. */
export function systemClock(): Required<SessionClock> {
  shared ??= createGuardedClock(createSystemClock())
  return shared
}
