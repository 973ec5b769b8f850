import type { Instant, Millis } from '@holdfast/primitives'

const JUMPS_MAX = 16

/** The time that the monotonic clock may have missed, and when each loss was noticed. */
export class ClockJumps {
  readonly #jumps: { readonly at: Instant; lostMs: Millis }[] = []

  add(lostMs: Millis, now: Instant): void {
    this.#jumps.push({ at: now, lostMs })
    const [oldest, next] = this.#jumps
    if (this.#jumps.length <= JUMPS_MAX || oldest === undefined || next === undefined) return
    // A loss that is dated later counts against more leases, which is safe.
    next.lostMs += oldest.lostMs
    this.#jumps.shift()
  }

  /** The most that the clock has missed since that instant. */
  lostSince(since: Instant): Millis {
    return this.#jumps.reduce((sum, { at, lostMs }) => (at >= since ? sum + lostMs : sum), 0)
  }
}
