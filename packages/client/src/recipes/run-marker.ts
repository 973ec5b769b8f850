/**
 * The marker of a run: a reservation on `nightly/ran`, whose range is the wall-clock interval of the run. It blocks
 * only calls for the same interval. Each machine takes the time from the clock that fires its timer.
 *
 * Invariant: once the job has begun, only the marker's expiry or an operator removes it.
 */

import { LockRefusedError } from '../base/errors.ts'
import type { Name, RangeLike } from '../base/name.ts'
import type { WaitOptions } from '../base/waiting.ts'
import type { Lock } from '../lock/lock.ts'
import { LockRecord } from '../lock/lock-record.ts'
import { newReservationId, reserve, withinLimits } from '../lock/reservation.ts'
import { type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import { DESPITE_DRAIN } from '../manager/drain.ts'
import { derivedName } from './derived-name.ts'

/** The name of the lock on which the job leaves its markers. */
export function markerName(job: Name): Name {
  return derivedName(job, 'ran')
}

interface MarkerTimes {
  readonly dueAt: number
  readonly atLeastMs: number
  /** When the marker expires, counted from `set`. */
  readonly forMs: number
}

export class RunMarker {
  /** True once this program has set the marker. */
  isLeft = false
  readonly #lockspace: Lockspace
  readonly #name: Name
  readonly #range: RangeLike
  readonly #forMs: number

  constructor(lockspace: Lockspace, job: Name, { dueAt, atLeastMs, forMs }: MarkerTimes) {
    this.#lockspace = lockspace
    this.#name = markerName(job)
    // A wall clock that was reset may stand before 1970.
    const start = Math.max(0, Math.floor(dueAt))
    const end = Math.min(start + Math.ceil(atLeastMs) - 1, Number.MAX_SAFE_INTEGER)
    this.#range = { start, end }
    this.#forMs = Math.min(Math.ceil(forMs), Number.MAX_SAFE_INTEGER - start)
  }

  /** True if a run has marked a part of this interval. */
  async isSet(limits: WaitOptions): Promise<boolean> {
    const look = await this.#tryLock('PR', limits)
    await look?.unlock()
    return look === undefined
  }

  /** Resolves when the cluster has committed the marker. The caller holds the lock of the job. */
  async set(job: Lock, limits: () => WaitOptions, id: string = newReservationId()): Promise<void> {
    const lock = await this.#tryLock('EX', limits())
    const record = lock?.handle ?? job.handle
    if (!(record instanceof LockRecord))
      throw new TypeError('`runOnce` needs a lockspace from this copy of the package')
    const refuse = (why: string): Error => new LockRefusedError(record.subject(), why)
    if (lock === undefined) throw refuse('a lock holds the name of its marker, which ends in /ran')
    const terms = { forMs: this.#forMs, isMarker: true }
    const asking = withinLimits(record, limits(), (signal) => reserve(record, terms, signal, id))
    this.isLeft = (await asking.finally(() => lock.release())) !== undefined
    if (!this.isLeft) throw refuse('the node no longer has the lock of the marker')
  }

  #tryLock(mode: 'PR' | 'EX', limits: WaitOptions): Promise<Lock | undefined> {
    // A marker with the owner of its lockspace would let that owner repeat the job.
    const isOwned = NamedLockspace.contextOf(this.#lockspace)?.owner !== undefined
    const lockspace = isOwned ? this.#lockspace.as(newReservationId()) : this.#lockspace
    // The other programs skip a job once it has its lock, so it must go on.
    const options = { ...limits, [DESPITE_DRAIN]: true, mode, range: this.#range }
    return lockspace.tryAcquire(this.#name, options)
  }
}
