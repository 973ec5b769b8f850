/** The search for a node, whether for a new session, a branch, a standby connection or a failover. It has one dial at a time. */
import type { Instant, Millis } from '@holdfast/primitives'

/** After the quick tries, the pause doubles with each failure: from twice `first`, up to `most`. */
export interface Backoff {
  readonly first: Millis
  readonly most: Millis
}

export class NodeSearch {
  /** Consecutive attempts that have found no fit node. */
  failures = 0
  isDialing = false
  dialAt: Instant = Number.NEGATIVE_INFINITY

  restart(at: Instant): void {
    this.failures = 0
    this.dialAt = at
  }

  /** True when the caller has to dial now. */
  takeDial(now: Instant): boolean {
    if (this.isDialing || now < this.dialAt) return false
    this.isDialing = true
    return true
  }

  onFailed(now: Instant, { first, most }: Backoff, quickTries: number): void {
    this.failures += 1
    const round = this.failures - quickTries
    this.dialAt = now + (round > 0 ? Math.min(most, first * 2 ** round) : 0)
  }

  deadline(): Instant | undefined {
    return this.isDialing ? undefined : this.dialAt
  }
}
