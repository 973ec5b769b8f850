import type { ClockReadings } from '@holdfast/driver/internal'
import type { Instant, Millis } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'

/** The three clocks of a simulated machine, for the shipped clock guard to read. */
export class MachineClocks {
  /** The length of all suspends, which the monotonic clock has missed. */
  sleptMs: Millis = 0
  /** The sum of all steps of the wall clock. */
  steppedMs: Millis = 0
  readonly now: () => Instant

  constructor(now: () => Instant) {
    this.now = now
  }

  readonly wall = (): Millis => this.now() + this.sleptMs + this.steppedMs

  readings(): ClockReadings {
    return { monotonic: this.now(), uptime: () => this.now() + this.sleptMs, wall: this.wall() }
  }
}

/** A step of a wall clock: back, within a lease, or beyond it. */
export function drawStepMs(random: Random, promiseMs: Millis): Millis {
  return promiseMs * random.pick([-1_000, -0.2, 0.02, 1 / 6, 1 / 6, 0.6, 1_000])
}
