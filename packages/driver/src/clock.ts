import type { Instant, Millis } from '@holdfast/primitives'

/** Cancels a `Clock.after` whose task has not run yet. Does nothing afterwards. */
export type Cancel = () => void

/** The readings of the machine's clocks, in milliseconds. Each clock has an origin of its own. */
export interface ClockReadings {
  /** The clock that never goes back. On Linux it stops while the machine is suspended. */
  readonly monotonic: Millis
  /**
   * The time since boot, suspends included, in steps of at most 10 ms. Each call costs a system call. A
   * system without such a clock returns `monotonic`, and then only the wall clock shows a suspend.
   */
  readonly uptime: () => Millis
  /** The wall clock, which an operator or a time daemon may set. */
  readonly wall: Millis
}

/** The one source of time for everything that a driver runs. */
export interface Clock {
  /** The monotonic clock, in ms. It never goes back. */
  now(): Instant
  /** Runs `task` once, after at least `delayMs`. */
  after(delayMs: Millis, task: () => void): Cancel
  /** Runs `task` at the end of this turn of the event loop, after the sockets were read. */
  soon(task: () => void): void
  /** All clocks at this moment. */
  readings(): ClockReadings
}
