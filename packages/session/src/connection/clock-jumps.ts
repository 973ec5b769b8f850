import type { Instant, Millis } from '@holdfast/primitives'

const JUMPS_MAX = 16

/** Recent clock jumps: how much time the monotonic clock may have missed, and when each was detected. */
export class ClockJumps {
  readonly #jumps: { readonly at: Instant; lostMs: Millis }[] = []

  add(lostMs: Millis, now: Instant): void {
    this.#jumps.push({ at: now, lostMs })
    const [oldest, next] = this.#jumps
    if (this.#jumps.length <= JUMPS_MAX || oldest === undefined || next === undefined) return
    // Dating a jump later subtracts it from more leases, which is safe.
    next.lostMs += oldest.lostMs
    this.#jumps.shift()
  }

  /** The most that the clock has missed since that instant. */
  lostSince(since: Instant): Millis {
    return this.#jumps.reduce((sum, { at, lostMs }) => (at >= since ? sum + lostMs : sum), 0)
  }
}
