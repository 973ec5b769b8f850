/**
 * The marker of `runOnce` with `leaveMark`: a persistent lock on `nightly/ran`, whose range is the wall-clock
 * interval of the run. The program unlocks it after `atLeastMs`. If the program dies or is partitioned before
 * that, the marker remains as an orphan. It then blocks only calls for the same interval, and the next run
 * removes it.
 *
 * Each machine takes the time from the same clock that fires its timer, so clock skew does not matter.
 */

import type { WaitOptions } from '../base/deadline.ts'
import type { Name, RangeLike } from '../base/name.ts'
import { backupWait } from '../lock/back-up-first.ts'
import type { Lock } from '../lock/lock.ts'
import { INNER_TRY } from '../lock/traces.ts'
import type { Lockspace } from '../lockspace/lockspace.ts'
import { derivedName } from './derived-name.ts'

export class RunMarker implements AsyncDisposable {
  /** The marker lock, once this program has set it. */
  lock: Lock | undefined
  readonly #lockspace: Lockspace
  readonly #name: Name
  readonly #range: RangeLike | undefined

  /** With `forMs` 0 there is no marker. */
  constructor(lockspace: Lockspace, job: Name, dueAt: number, forMs: number) {
    this.#lockspace = lockspace
    this.#name = derivedName(job, 'ran')
    const start = Math.floor(dueAt)
    const end = Math.min(start + Math.ceil(forMs) - 1, Number.MAX_SAFE_INTEGER)
    this.#range = forMs > 0 ? { start, end } : undefined
  }

  /** True if another program has marked this interval. Otherwise removes an earlier marker. */
  async isSet(limits: () => WaitOptions): Promise<boolean> {
    const range = this.#range
    if (range === undefined) return false
    const look = await this.#lockspace.tryAcquire(this.#name, { ...limits(), mode: 'PR', range })
    if (look === undefined) return true
    await look.unlock()
    // Usually no earlier run has left a marker. A failure is harmless, because an old marker blocks no other
    // interval.
    const params = { ...limits(), persistent: false, [INNER_TRY]: true }
    await this.#lockspace
      .acquireOrphan(this.#name, params)
      .then((earlier) => earlier.unlock())
      .catch(() => undefined)
    return false
  }

  /** Sets the marker, and waits until it would survive a crash of the node. */
  async set(limits: WaitOptions): Promise<void> {
    const range = this.#range
    if (range === undefined) return
    const wait = backupWait(limits)
    this.lock = await this.#lockspace.tryAcquire(this.#name, { ...limits, range, persistent: true })
    if (this.lock !== undefined) await wait(this.lock)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.lock?.[Symbol.asyncDispose]()
  }
}
