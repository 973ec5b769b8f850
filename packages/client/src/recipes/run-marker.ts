/**
 * The marker of a run: a reservation on `nightly/ran`, whose range names the run (`run-plan.ts`). It blocks only calls
 * for that range. The markers of periods and times live long, so a run merges older ones (`run-history.ts`).
 *
 * Invariant: once the job has begun, its time stays covered until the marker's expiry, or until an operator removes it.
 */

import type { LockFilter, LockReport } from '@holdfast/session/internal'
import { delay } from '@holdfast/transport/timers'
import { LockRefusedError } from '../base/errors.ts'
import { type Name, nameOf, resourceOf } from '../base/name.ts'
import { abortable, deadline, type WaitOptions } from '../base/waiting.ts'
import type { Lock } from '../lock/lock.ts'
import type { LockRecord } from '../lock/lock-record.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { cancel, newReservationId, reserve, unreserve, withinLimits } from '../lock/reservation.ts'
import { type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import type { LockspaceContext } from '../lockspace/lockspace-context.ts'
import { DESPITE_DRAIN } from '../manager/drain.ts'
import { asOnePage } from '../session/lists.ts'
import { repeatInAnySession, retryPauseMs } from '../session/queries.ts'
import { derivedName } from './derived-name.ts'
import {
  groupsToMerge,
  labelOf,
  type Marker,
  markersIn,
  ownerOf,
  spanOf,
  verdictOn,
} from './run-history.ts'
import { NAMES, type RunPlan, type RunRange } from './run-plan.ts'

/** How long a job waits for a compaction, and how long that may go on in the background, in ms. */
const COMPACTION = { waitMs: 1_000, timeoutMs: 30_000 } as const
/** Its range lies above all times and below all names. With texts of the greatest length, no marker of its job is larger. */
const PROBE = {
  range: { start: 1n << 61n, end: 1n << 61n },
  label: 'the probe by which runOnce sees if there is room for its markers',
  lifeMs: 60_000,
} as const
/**
 * The owner of each look for a marker. Aliases are scattered, so their merged marker covers all names. It has this owner,
 * and so stops only programs of release 0.5.0.
 */
const LOOKER = 'runOnce'
/** Any time of day plus this is a safe integer. */
const LIFE_MS_MAX = 2 ** 52
const UNKNOWN =
  'the cluster cannot tell whether this run has begun: its time lies inside the marker of other runs. Check the clock and the schedule. To let any run of the job begin again, use `holdfast release` with --force'

/** The name of the lock on which the job leaves its markers. */
export function markerName(job: Name): Name {
  return derivedName(job, 'ran')
}

/** What a reservation claims. */
interface Claim {
  readonly range: RunRange
  readonly label: string
  readonly owner?: string
  readonly lifeMs?: number
}

export class RunMarker {
  /** True once this program has set the marker. */
  isLeft = false
  readonly #lockspace: Lockspace
  readonly #context: LockspaceContext
  readonly #job: Name
  readonly #plan: RunPlan
  /** The run itself, and its alias. */
  readonly #parts: readonly (Pick<RunPlan, 'kind' | 'range'> & { readonly id: string })[]

  /** The marker's life counts from `set`. */
  constructor(lockspace: Lockspace, job: Name, plan: RunPlan) {
    const context = NamedLockspace.contextOf(lockspace)
    if (context === undefined) throw new TypeError('`runOnce` needs a lockspace of a cluster')
    this.#lockspace = lockspace
    this.#context = context
    this.#job = job
    this.#plan = plan
    const parts = plan.alias ? [plan, { kind: 'name', range: plan.alias } as const] : [plan]
    this.#parts = parts.map(({ kind, range }) => ({ kind, range, id: newReservationId() }))
  }

  /** True if the run has begun. Rejects if nobody can tell. The caller holds the lock of the job. */
  async isSet(signal: AbortSignal): Promise<boolean> {
    const verdicts = await Promise.all(this.#parts.map((part) => this.#look(part, signal)))
    if (verdicts.includes('begun')) return true
    if (verdicts.includes('unknown')) throw this.#refusal(UNKNOWN)
    return false
  }

  async #look(part: Pick<RunPlan, 'kind' | 'range'>, signal: AbortSignal): Promise<string> {
    for (let round = 0; ; round += 1) {
      // Only a grant proves that there is no marker. A list with one is whole, because the master makes it in one step.
      const look = await this.#tryLock({ signal, mode: 'PR', range: part.range, owner: LOOKER })
      if (look !== undefined) return await look.unlock().then(() => 'open')
      const markers = await this.#overlapping(part.range, signal)
      if (markers.length > 0) return verdictOn(part, markers)
      await delay(retryPauseMs(round))
    }
  }

  /** Like `isSet`, for a caller without the lock of the job. It takes no lock that could disturb the holder, so false proves nothing. */
  async isListed(signal: AbortSignal): Promise<boolean> {
    for (const part of this.#parts)
      if (verdictOn(part, await this.#overlapping(part.range, signal)) === 'begun') return true
    return false
  }

  /** Resolves when the cluster has committed the marker of a run that has begun `at` that time. */
  async set(job: Lock, at: number, limits: () => WaitOptions): Promise<void> {
    const owner = ownerOf((job.handle as LockRecord).home.program)
    const commits = this.#parts.map(({ kind, range, id }, isAlias) =>
      this.#commit({ range, label: labelOf(isAlias ? 'alias' : kind, at, id), owner }, id, limits),
    )
    // A withdrawal must not overtake one of them.
    await Promise.allSettled(commits)
    await Promise.all(commits)
    this.isLeft = true
  }

  /** Removes the marker of a run that has not begun. Resolves when nobody can see it any more. */
  async withdraw(signal: AbortSignal): Promise<void> {
    const { manager, space } = this.#context
    for (const { id, range } of this.#parts) {
      await repeatInAnySession(
        () => manager.next(signal),
        (session) => unreserve(session, space, id, signal),
      )
      // The master drops it only after that answer.
      while ((await this.#overlapping(range, signal)).some((marker) => marker.id === id))
        await delay(retryPauseMs(0))
    }
  }

  /** Fails as `set` would now, but marks no run. */
  async probe(job: Lock, limits: () => WaitOptions): Promise<void> {
    const [id, record] = [newReservationId(), job.handle as LockRecord]
    await this.#commit({ ...PROBE, owner: ownerOf(record.home.program) }, id, limits)
    await cancel(record, id)
  }

  /** Keeps the markers of the job few. It never fails, because the next run tries again. */
  async compact(job: Lock): Promise<void> {
    if (this.#plan.kind !== 'period' && this.#plan.kind !== 'tick') return
    const compacting = this.#compact(job.handle as LockRecord).catch(() => undefined)
    await Promise.race([compacting, delay(COMPACTION.waitMs, undefined, { ref: false })])
  }

  /** A marker goes only when another covers it. So a list that misses some costs only room. */
  async #compact({ home }: LockRecord): Promise<void> {
    const limits = deadline({ timeoutMs: COMPACTION.timeoutMs })
    const replace = async (
      group: readonly Marker[],
      claim: Omit<Claim, 'label'>,
    ): Promise<void> => {
      const [id, { kind, at }] = [newReservationId(), group[0] as Marker]
      await this.#commit({ ...claim, label: labelOf(kind, at, id) }, id, limits)
      await Promise.all(group.map((one) => unreserve(home, this.#context.space, one.id)))
    }
    const markers = markersIn(await locksOn(this.#context, markerName(this.#job)))
    const groups = groupsToMerge(this.#plan, markers)
    for (const group of groups) await replace(group, { range: spanOf(group) })
    const aliases = markers.filter(({ kind }) => kind === 'alias')
    if (this.#plan.kind === 'tick' && groups.length > 0 && aliases.length > 1)
      await replace(aliases, { range: NAMES, owner: LOOKER })
  }

  async #commit(claim: Claim, id: string, limits: () => WaitOptions): Promise<void> {
    const { lifeMs = this.#plan.lifeMs, ...how } = claim
    // Markers may overlap.
    const lock = await this.#tryLock({ ...limits(), ...how, mode: 'CW' })
    if (lock === undefined)
      throw this.#refusal('a lock holds the name of its marker, which ends in /ran')
    const record = lock.handle as LockRecord
    const terms = { forMs: Math.min(Math.ceil(lifeMs), LIFE_MS_MAX), isMarker: true }
    const asking = withinLimits(record, limits(), (signal) => reserve(record, terms, signal, id))
    if ((await asking.finally(() => lock.release())) === undefined)
      throw this.#refusal('the node no longer has the lock of the marker')
  }

  async #overlapping(range: RunRange, signal: AbortSignal): Promise<readonly Marker[]> {
    const inTheWayOf = { mode: 'PR', range, owner: LOOKER, anyOrder: true } as const
    const listing = locksOn(this.#context, markerName(this.#job), { inTheWayOf })
    return markersIn(await abortable(listing, signal))
  }

  #tryLock(how: AcquireOptions): Promise<Lock | undefined> {
    // A program that holds the lock of the job must finish this step.
    const options = { ...withoutOwner(this.#context), ...how, [DESPITE_DRAIN]: true }
    return this.#lockspace.tryAcquire(markerName(this.#job), options)
  }

  #refusal(why: string): Error {
    const resource = resourceOf({ space: this.#lockspace.name, name: this.#job })
    return new LockRefusedError({ resource, mode: 'EX' }, why)
  }
}

/** Callers that share the owner of their lockspace must still exclude each other from a run. */
export function withoutOwner(context: LockspaceContext | undefined): AcquireOptions {
  return context?.owner === undefined ? {} : { owner: newReservationId() }
}

/** The locks on that name. Some may be missing during a recovery. */
export async function locksOn(
  { manager, space }: LockspaceContext,
  name: Name,
  more?: Pick<LockFilter, 'inTheWayOf'>,
): Promise<readonly LockReport[]> {
  const filter = { resource: { space, name: nameOf(name) }, ...more }
  const query = { kind: 'query', what: 'locks', scope: 'cluster', filter } as const
  return (await repeatInAnySession(manager.any, (session) => asOnePage(session, query))).items
}
