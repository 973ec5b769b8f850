/**
 * The marker of a run: a reservation on `nightly/ran`, whose range names the run (`run-plan.ts`). It blocks only calls
 * for that range. The markers of periods and times live long, so each run compacts the older ones of its series.
 * The ranges of names are scattered, so those markers cannot merge.
 *
 * Invariant: once the job has begun, its time stays covered until the marker's expiry, or until an operator removes it.
 */

import { delay } from '@holdfast/transport/timers'
import { LockRefusedError } from '../base/errors.ts'
import { type Name, nameOf } from '../base/name.ts'
import { deadline, type WaitOptions } from '../base/waiting.ts'
import type { Lock } from '../lock/lock.ts'
import { LockRecord } from '../lock/lock-record.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { cancel, newReservationId, reserve, unreserve, withinLimits } from '../lock/reservation.ts'
import { type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import { DESPITE_DRAIN } from '../manager/drain.ts'
import { asOnePage } from '../session/lists.ts'
import { derivedName } from './derived-name.ts'
import type { RunPlan } from './run-plan.ts'

/** How many of the newest markers stay as they are. The runs between them can still be made up for. */
const KEPT = { period: 2, tick: 100 } as const
/** So many older markers are worth the writes of a compaction. */
const SURPLUS_MIN = 4
/** How long a job waits for a compaction, and how long that may go on in the background, in ms. */
const COMPACTION = { waitMs: 1_000, timeoutMs: 30_000 } as const
/** Its range lies above all times and below all names. With a label of the greatest length, no marker of its job is larger. */
const PROBE = {
  range: { start: 1n << 61n, end: 1n << 61n },
  label: 'the probe by which runOnce sees if there is room for its markers',
  lifeMs: 60_000,
} as const
/** Any time of day plus this is a safe integer. */
const LIFE_MS_MAX = 2 ** 52

/** The name of the lock on which the job leaves its markers. */
export function markerName(job: Name): Name {
  return derivedName(job, 'ran')
}

export class RunMarker {
  /** True once this program has set the marker. */
  isLeft = false
  readonly #lockspace: Lockspace
  readonly #job: Name
  readonly #plan: RunPlan

  /** The marker's life counts from `set`. */
  constructor(lockspace: Lockspace, job: Name, plan: RunPlan) {
    this.#lockspace = lockspace
    this.#job = job
    this.#plan = plan
  }

  /** True if a run has marked a part of this range. */
  async isSet(limits: WaitOptions): Promise<boolean> {
    const look = await this.#tryLock({ ...limits, mode: 'PR', range: this.#plan.range })
    await look?.unlock()
    return look === undefined
  }

  /** Resolves when the cluster has committed the marker. The caller holds the lock of the job. */
  async set(job: Lock, limits: () => WaitOptions, id: string = newReservationId()): Promise<void> {
    const { series, range, lifeMs } = this.#plan
    const label = series && labelOf(series, id)
    await this.#commit(job, limits, id, { range, lifeMs, label })
    this.isLeft = true
  }

  /** Fails as `set` would now, but marks no run. */
  async probe(job: Lock, limits: () => WaitOptions): Promise<void> {
    const id = newReservationId()
    await this.#commit(job, limits, id, PROBE)
    await cancel(job.handle as LockRecord, id)
  }

  async #commit(
    job: Lock,
    limits: () => WaitOptions,
    id: string,
    { range, lifeMs, label }: Pick<RunPlan, 'range' | 'lifeMs'> & { label: string | undefined },
  ): Promise<void> {
    // The markers of a series may overlap, and their labels tell other programs how to end them.
    const how = label === undefined ? { mode: 'EX' as const } : { mode: 'CW' as const, label }
    const lock = await this.#tryLock({ ...limits(), ...how, range })
    const record = lock?.handle ?? job.handle
    if (!(record instanceof LockRecord))
      throw new TypeError('`runOnce` needs a lockspace from this copy of the package')
    const refuse = (why: string): Error => new LockRefusedError(record.subject(), why)
    if (lock === undefined) throw refuse('a lock holds the name of its marker, which ends in /ran')
    const terms = { forMs: Math.min(Math.ceil(lifeMs), LIFE_MS_MAX), isMarker: true }
    const asking = withinLimits(record, limits(), (signal) => reserve(record, terms, signal, id))
    if ((await asking.finally(() => lock.release())) === undefined)
      throw refuse('the node no longer has the lock of the marker')
  }

  /** Keeps the markers of the job few. It never fails, because the next run tries again. */
  async compact(job: Lock): Promise<void> {
    const { series } = this.#plan
    if (series === undefined || series.kind === 'name') return
    const compacting = this.#compact(job, series.kind).catch(() => undefined)
    await Promise.race([compacting, delay(COMPACTION.waitMs, undefined, { ref: false })])
  }

  /** Replaces the older markers by one that covers them. So a list that misses some costs only room. */
  async #compact(job: Lock, kind: keyof typeof KEPT): Promise<void> {
    const { home, resource } = job.handle as LockRecord
    const filter = { resource: { space: resource.space, name: nameOf(markerName(this.#job)) } }
    const query = { kind: 'query', what: 'locks', scope: 'cluster', filter } as const
    const older = (await asOnePage(home, query)).items
      .flatMap(({ label, range }) =>
        label?.startsWith(`${kind} `) && range ? { label, range } : [],
      )
      .sort((a, b) => (a.label < b.label ? -1 : 1))
      .slice(0, -KEPT[kind])
    if (older.length < SURPLUS_MIN) return
    const start = Math.min(...older.map(({ range }) => Number(range.start)))
    const end = Math.max(...older.map(({ range }) => Number(range.end)))
    const range = { start: BigInt(start), end: BigInt(end) }
    const plan = { ...this.#plan, range, series: { kind, at: start } }
    const limits = deadline({ timeoutMs: COMPACTION.timeoutMs })
    await new RunMarker(this.#lockspace, this.#job, plan).set(job, limits)
    await Promise.all(older.map(({ label }) => unreserve(home, resource.space, idIn(label))))
  }

  #tryLock(how: AcquireOptions): Promise<Lock | undefined> {
    // A marker with the owner of its lockspace would let that owner repeat the job.
    const isOwned = NamedLockspace.contextOf(this.#lockspace)?.owner !== undefined
    const lockspace = isOwned ? this.#lockspace.as(newReservationId()) : this.#lockspace
    // The other programs skip a job once it has its lock, so it must go on.
    const options = { ...how, [DESPITE_DRAIN]: true }
    return lockspace.tryAcquire(markerName(this.#job), options)
  }
}

/** `period 2027-01-05T00:00:00.000Z ID`, which sorts by time. */
function labelOf({ kind, at }: NonNullable<RunPlan['series']>, id: string): string {
  // biome-ignore lint/style/noRestrictedGlobals: This formats a time, and reads no clock.
  return `${kind} ${new Date(at).toISOString()} ${id}`
}

function idIn(label: string): string {
  return label.slice(label.lastIndexOf(' ') + 1)
}
