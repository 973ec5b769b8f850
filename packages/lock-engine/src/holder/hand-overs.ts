/**
 * Expiry timers for this node's hand-overs, which are orphans with a TTL. None expires during recovery, when
 * nobody could adopt it.
 */
import type { Instant } from '@holdfast/primitives'
import { Schedule } from '@holdfast/primitives/internal'
import type { HeldLock } from './lock.ts'

export class HandOvers {
  readonly #ends: Schedule<HeldLock>
  isRunning = false

  constructor(orphans: ReadonlySet<HeldLock>) {
    this.#ends = new Schedule((lock) => orphans.has(lock) && lock.unlock === undefined)
  }

  /** Call this for each new orphan. */
  add(lock: HeldLock): void {
    const endsAt = lock.survival?.handOver?.endsAt
    if (endsAt !== undefined) this.#ends.add(lock, endsAt)
  }

  deadline(): Instant | undefined {
    return this.isRunning ? this.#ends.next() : undefined
  }

  takeDue(now: Instant): HeldLock | undefined {
    return this.isRunning ? this.#ends.takeDue(now) : undefined
  }
}
