/**
 * The marker of `runOnce` with `leaveMark`: a reservation on `nightly/ran`, whose range is the wall-clock
 * interval of the run. It blocks only calls for the same interval, and expires after `atLeastMs`.
 *
 * Until the reservation is safe, the marker is a persistent lock. If the program dies meanwhile, that remains as an
 * orphan, and the next run removes it.
 *
 * Each machine takes the time from the same clock that fires its timer, so clock skew does not matter.
 */

import { warnOfFallback } from '../base/fallback-warning.ts'
import type { Name, RangeLike } from '../base/name.ts'
import { deadline, type WaitOptions } from '../base/waiting.ts'
import { backupWait } from '../lock/back-up.ts'
import type { Lock } from '../lock/lock.ts'
import { LockRecord } from '../lock/lock-record.ts'
import { cancel, reserve, withinLimits } from '../lock/reservation.ts'
import { INNER_TRY } from '../lock/traces.ts'
import type { Lockspace } from '../lockspace/lockspace.ts'
import { DESPITE_DRAIN } from '../manager/drain.ts'
import { derivedName } from './derived-name.ts'

/** The other programs skip a job once it has its lock, so it must go on. */
const OF_JOB = { [DESPITE_DRAIN]: true }

export class RunMarker implements AsyncDisposable {
  /** The marker, while it is a lock of this program. */
  lock: Lock | undefined
  readonly #lockspace: Lockspace
  readonly #name: Name
  readonly #range: RangeLike | undefined
  readonly #forMs: number
  #reservation: { readonly id: string; readonly job: Lock } | undefined

  /** With `forMs` 0 there is no marker. */
  constructor(lockspace: Lockspace, job: Name, dueAt: number, forMs: number) {
    this.#lockspace = lockspace
    this.#name = derivedName(job, 'ran')
    const start = Math.floor(dueAt)
    const end = Math.min(start + Math.ceil(forMs) - 1, Number.MAX_SAFE_INTEGER)
    this.#forMs = end - start + 1
    this.#range = forMs > 0 ? { start, end } : undefined
  }

  /** True once this program has set the marker. */
  get isLeft(): boolean {
    return (this.#reservation ?? this.lock) !== undefined
  }

  /** True if another program has marked this interval. Otherwise removes an earlier marker. */
  async isSet(limits: () => WaitOptions): Promise<boolean> {
    const range = this.#range
    if (range === undefined) return false
    const look = await this.#lockspace.tryAcquire(this.#name, {
      ...limits(),
      ...OF_JOB,
      mode: 'PR',
      range,
    })
    if (look === undefined) return true
    await look.unlock()
    // Usually no earlier run has left a marker. A failure is harmless, because an old marker blocks no other
    // interval.
    const params = { ...limits(), ...OF_JOB, persistent: false, [INNER_TRY]: true }
    await this.#lockspace
      .acquireOrphan(this.#name, params)
      .then((earlier) => earlier.unlock())
      .catch(() => undefined)
    return false
  }

  /** Sets the marker, and waits until it would survive a crash of the node. `job` is the lock of the job. */
  async set(job: Lock, limits: WaitOptions): Promise<void> {
    const range = this.#range
    if (range === undefined) return
    const [wait, timeLeft] = [backupWait(limits, false), deadline(limits)]
    const lock = await this.#lockspace.tryAcquire(this.#name, {
      ...limits,
      ...OF_JOB,
      range,
      persistent: true,
    })
    this.lock = lock
    if (lock === undefined) return warnOfFallback('noMarker', 'a lock holds the name JOB/ran')
    const id = await reserveWithin(lock, this.#forMs, timeLeft())
    if (id === undefined) {
      await wait(lock)
      return
    }
    this.#reservation = { id, job }
    this.lock = undefined
    await lock[Symbol.asyncDispose]()
  }

  /** Without the job's lock, as after `close`, the reservation stays until it expires. */
  async endReservation(): Promise<void> {
    if (this.#reservation === undefined) return
    const { id, job } = this.#reservation
    this.#reservation = undefined
    if (job.held) await cancel(job.handle as LockRecord, id)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.lock?.[Symbol.asyncDispose]()
    await this.endReservation()
  }
}

/** `undefined` if nothing was reserved. Rejects when the limits end the wait. */
async function reserveWithin(
  lock: Lock,
  forMs: number,
  limits: WaitOptions,
): Promise<string | undefined> {
  const record = lock.handle
  if (!(record instanceof LockRecord)) {
    warnOfFallback('noMarker', 'the lockspace is not from this release of the client')
    return undefined
  }
  const terms = { forMs, isMarker: true }
  return await withinLimits(record, limits, (signal) => reserve(record, terms, signal)).catch(
    (error: unknown) => {
      lock.assertHeld()
      throw error
    },
  )
}
