/**
 * Decides which program runs a job, for `runOnce` and `holdfast run`. The lock of the job keeps its runs apart. The
 * *turn*, a lock on `JOB/due` with the range of the run, lets one program at a time decide about that run. It is held in PW
 * until the job begins, and in CR while the job is at work.
 *
 * 1. No run is repeated. A job begins only when its marker is committed, and when its program has held the job's lock ever
 *    since it saw, in time, that there was no marker. *In time* means that the marker of its run cannot have expired.
 * 2. A caller gets no lock only if this very run has begun, or if it is a period or planned time, and an earlier run is
 *    at work. A busy lock alone proves neither, so the caller then waits. Only `atLeastMs` does not.
 * 3. A run that does not begin stays open: its program withdraws the marker before it gives up its turn.
 */

import { recipeLabels } from '@holdfast/lock-engine/internal'
import { wordsOfProgram } from '@holdfast/session/internal'
import { delay, timeOfDay } from '@holdfast/transport/timers'
import { LockLostError, LockTimeoutError } from '../base/errors.ts'
import { type Name, nameOf, resourceOf } from '../base/name.ts'
import {
  abortable,
  deadline,
  eitherSignal,
  TIME_IS_UP,
  timeoutClock,
  type WaitOptions,
  withTimeout,
} from '../base/waiting.ts'
import type { Lock } from '../lock/lock.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import type { LockspaceContext } from '../lockspace/lockspace-context.ts'
import { DESPITE_DRAIN } from '../manager/drain.ts'
import { beginTask, endTask, type Task } from '../session/running-tasks.ts'
import { derivedName } from './derived-name.ts'
import { waitUnlessSelfBlocked } from './nested-calls.ts'
import { locksOn, RunMarker, withoutOwner } from './run-marker.ts'
import { planRun, type RunName, type RunPlan } from './run-plan.ts'

const RETRY_MS = 250
/** With `timeoutMs: 0` a call waits for no turn, but each of its steps has so long, in ms. */
const ATTEMPT_MS = 1_000
/** How long a call waits for the withdrawal of its marker, and how long that may go on in the background, in ms. */
const WITHDRAWAL = { waitMs: 1_000, timeoutMs: 30_000 } as const
const DAY_MS = 86_400_000
/** Read before a test fakes it. */
const TIME_ORIGIN = globalThis.performance.timeOrigin
/** The losses that an operator or the program itself has asked for. */
const FINAL_LOSSES: readonly LockLostError['reason'][] = ['revoked', 'asked', 'lockspace-left']

/**
 * For each connection and job, the marker of a run that has not begun, until it is withdrawn. That may fail in a long outage
 * of the store. The next attempt then removes it, even that of another call: the agent repeats its calls by itself.
 */
const abandonedBy = new WeakMap<object, Map<string, RunMarker>>()

/** The limits of a call. `turnMs` limits only its wait for another run or lock. */
type Terms = RunName & WaitOptions & { readonly turnMs?: number }

/** The attempt of one program to run a job. It has the locks until its disposal. */
export class RunClaim implements AsyncDisposable {
  readonly lockspace: Lockspace
  readonly name: Name
  /** What remains of the caller's own limits. */
  readonly timeLeft: () => WaitOptions
  readonly plan: RunPlan
  marker: RunMarker | undefined
  /** Why the caller has got no lock, although its run has not begun. */
  skipped: string | undefined
  /** Unless the job has begun, the disposal withdraws the marker. */
  hasBegun = false
  readonly #terms: Terms
  /** The time since the run was due, in ms. */
  readonly #ageMs: () => number
  readonly #dueAt: number
  /** How long a tick has waited for its turn. Its marker lives so long that this wait needs no limit. */
  #queuedMs = 0
  readonly #context: LockspaceContext | undefined
  readonly #abandoned: Map<string, RunMarker>
  readonly #key: string
  #locks = new AsyncDisposableStack()
  #turn: Lock | undefined
  #mayBeMarked = false
  #guard: Task | undefined

  constructor(lockspace: Lockspace, name: Name, terms: Terms) {
    const { dueAt = dueNow(terms) } = terms
    const [realDueAt, calledAt] = [onRealClock(dueAt), timeoutClock.now()]
    // The monotonic clock stops while the machine is suspended, and the wall clock may be set back.
    this.#ageMs = () => Math.max(timeOfDay() - realDueAt, timeoutClock.now() - calledAt)
    this.#dueAt = dueAt
    this.#terms = terms
    this.lockspace = lockspace
    this.name = name
    this.#context = NamedLockspace.contextOf(lockspace)
    const connection = this.#context?.manager ?? lockspace
    this.#abandoned = abandonedBy.getOrInsertComputed(connection, () => new Map())
    this.#key = JSON.stringify([this.#context?.space, nameOf(name)])
    this.timeLeft = deadline(terms)
    const plan = planRun(terms, dueAt)
    // A timer may fire before its `dueAt`.
    this.plan = { ...plan, lifeMs: plan.lifeMs + Math.max(0, realDueAt - timeOfDay()) }
    this.marker = this.#newMarker()
  }

  #newMarker(): RunMarker | undefined {
    const isMarked = this.#terms.atLeastMs !== 0
    return isMarked ? new RunMarker(this.lockspace, this.name, this.plan) : undefined
  }

  /** The present time on the caller's clock. */
  get now(): number {
    return this.#dueAt + this.#ageMs()
  }

  /** True while the run is younger than that. */
  isInTime(ageMs: number = this.plan.claimMs): boolean {
    return this.#ageMs() - this.#queuedMs < ageMs
  }

  /** Keeps the lock until the disposal. */
  hold<Held extends Lock | undefined>(lock: Held): Held {
    return this.#locks.use(lock)
  }

  /** The lock of the job, when the marker is set. `undefined` by rule 2. */
  async take(): Promise<Lock | undefined> {
    for (let isRetry = false; ; isRetry = true) {
      const abandoned = this.#abandoned.get(this.#key)
      if (abandoned) await this.#withdraw(abandoned, this.#limits(this.plan.claimMs))
      const lock = await this.#takeLocks(isRetry || abandoned !== undefined)
      const outcome =
        lock && (await this.#mark(lock).catch((error) => this.#onFailure(lock, error)))
      if (outcome !== 'interrupted') return outcome
      await this[Symbol.asyncDispose]()
      // The withdrawal of the last marker may still be under way.
      this.marker = this.#newMarker()
      await delay(RETRY_MS)
    }
  }

  #onFailure(lock: Lock, error: unknown): 'interrupted' {
    const loss: unknown = lock.signal.reason ?? this.#turn?.signal.reason
    if (!LockLostError.is(loss)) throw error
    if (FINAL_LOSSES.includes(loss.reason)) throw loss
    return 'interrupted'
  }

  /** On a retry, the locks that show a job at work may be those of this program's lost session. */
  async #takeLocks(isRetry: boolean): Promise<Lock | undefined> {
    if (this.marker !== undefined) {
      const [name, how] = this.#turnIn('PW')
      this.#turn = this.hold((await this.tryInTime(how, name)) ?? (await this.#waitFor(name, how)))
    }
    const lock = await this.tryInTime()
    if (lock !== undefined) return this.hold(lock)
    if (!isRetry && (this.plan.kind === 'pause' || (await this.#needsNoTurn()))) return undefined
    return this.hold(await this.#waitFor(this.name, { label: recipeLabels.runOnce }))
  }

  #turnIn(mode: 'PW' | 'CR'): readonly [Name, AcquireOptions] {
    const how = { mode, range: this.plan.range, anyOrder: true, label: recipeLabels.turn }
    return [derivedName(this.name, 'due'), { ...how, ...withoutOwner(this.#context) }]
  }

  /** Rule 2, while another has the lock of the job. */
  #needsNoTurn(): Promise<boolean> {
    const { kind, range } = this.plan
    return this.#within(this.#limits(this.plan.claimMs), async (signal) => {
      const listing = locksOn(this.#context as LockspaceContext, this.#turnIn('CR')[0])
      const atWork = (await abortable(listing, signal)).find(({ granted }) => granted === 'CR')
      const start = atWork?.range?.start
      if (start === range.start || (await this.marker?.isListed(signal))) return true
      if (kind === 'name' || start === undefined || start > range.start) return false
      this.skip(start, atWork?.program && wordsOfProgram(atWork.program))
      return true
    })
  }

  /** Notes that this run is skipped for the earlier one of that time. */
  skip(earlier: bigint, program?: string): void {
    // biome-ignore lint/style/noRestrictedGlobals: This formats a time, and reads no clock.
    const textOf = (time: bigint): string => new Date(Number(time)).toISOString()
    const where = program === undefined ? '' : ` in ${program}`
    this.skipped = `the run of ${textOf(this.plan.range.start)} is skipped, because that of ${textOf(earlier)} was still at work${where}`
  }

  async #waitFor(name: Name, how: AcquireOptions): Promise<Lock> {
    const { lockspace, plan } = this
    const [since, isTick] = [this.#ageMs(), plan.kind === 'tick' || plan.kind === 'name']
    const { turnMs = Infinity } = this.#terms
    const limits = this.#limits(Math.min(since + turnMs, isTick ? Infinity : plan.claimMs))
    // The holder of the turn may wait for the lock of the job, too.
    const wanted = { lockspace, names: [this.name], count: 1, mode: 'EX' } as const
    const lock = await waitUnlessSelfBlocked(wanted, limits, (stop) =>
      lockspace.acquire(name, { ...how, ...limits, ...stop }),
    )
    if (isTick) this.#queuedMs += this.#ageMs() - since
    return lock
  }

  /** `undefined` if a marker is there already. */
  async #mark(lock: Lock): Promise<Lock | undefined> {
    const { marker, plan } = this
    this.guard(lock)
    if (marker === undefined) return lock
    const lost = eitherSignal(lock.signal, (this.#turn as Lock).signal)
    const signal = eitherSignal(this.timeLeft().signal, lost)
    if (await this.isMarked({ ...this.#limits(plan.claimMs), signal })) return undefined
    if (!this.isInTime()) throw this.tooLate()
    await marker.compact(lock)
    this.#mayBeMarked = true
    await marker.set(lock, this.now, () =>
      forOneAttempt({ ...this.#limits(plan.commitMs), signal }),
    )
    lock.assertHeld()
    return lock
  }

  /** The caller holds the lock of the job. */
  async isMarked(limits: WaitOptions): Promise<boolean> {
    const { marker } = this
    return marker !== undefined && (await this.#within(limits, (stop) => marker.isSet(stop)))
  }

  /** Shows the other callers that the job is at work, until the result is released. */
  async announce(): Promise<Lock | undefined> {
    if (this.marker === undefined) return undefined
    if (this.#turn !== undefined) return await this.#turn.convert('CR').then(() => this.#turn)
    const [name, how] = this.#turnIn('CR')
    const options = { ...how, ...this.timeLeft(), [DESPITE_DRAIN]: true }
    return this.hold(await this.lockspace.tryAcquire(name, options))
  }

  begin(): void {
    this.hasBegun = true
    this.unguard()
  }

  /** Lets `close` wait for the steps around the job. The job has a task of its own, because it may await `close`. */
  guard(lock: Lock): void {
    this.#guard ??= beginTask([lock])
  }

  unguard(): void {
    if (this.#guard) endTask(this.#guard)
    this.#guard = undefined
  }

  /** Rule 3. */
  async [Symbol.asyncDispose](): Promise<void> {
    const locks = this.#locks
    const unused = this.#mayBeMarked && !this.hasBegun ? this.marker : undefined
    this.#locks = new AsyncDisposableStack()
    this.#mayBeMarked = false
    if (unused === undefined) return await locks.disposeAsync().finally(() => this.unguard())
    this.#abandoned.set(this.#key, unused)
    const ending = this.#withdraw(unused, { timeoutMs: WITHDRAWAL.timeoutMs })
      .finally(() => locks.disposeAsync())
      .catch(() => undefined)
    await Promise.race([ending, delay(WITHDRAWAL.waitMs, undefined, { ref: false })])
    this.unguard()
  }

  async #withdraw(marker: RunMarker, limits: WaitOptions): Promise<void> {
    await this.#within(limits, (signal) => marker.withdraw(signal))
    if (this.#abandoned.get(this.#key) === marker) this.#abandoned.delete(this.#key)
  }

  /** The lock, if it is free and the call is not too late for it. */
  async tryInTime(how: AcquireOptions = {}, name: Name = this.name): Promise<Lock | undefined> {
    // A job that reads the date must see that of its period. Timers round down.
    const earlyMs = (this.plan.earlyMs ?? 0) - this.#ageMs()
    if (earlyMs > 0 && timeoutClock.isReal()) await delay(earlyMs + 2)
    if (!this.isInTime()) throw this.tooLate()
    const options = { label: recipeLabels.runOnce, ...how, ...this.#limits(this.plan.claimMs) }
    const lock = await this.lockspace.tryAcquire(name, options)
    // After a stall, a process receives its grant before its timers fire.
    if (lock === undefined || this.isInTime()) return lock
    lock.release()
    throw this.tooLate()
  }

  /** The caller's limits, cut off at that age of the run. */
  #limits(ageMs: number): WaitOptions {
    const { timeoutMs: givenMs = Number.POSITIVE_INFINITY, ...rest } = this.timeLeft()
    const leftMs = ageMs + this.#queuedMs - this.#ageMs()
    const timeoutMs = Math.min(givenMs, Math.max(TIME_IS_UP, leftMs))
    return Number.isFinite(timeoutMs) ? { ...rest, timeoutMs } : rest
  }

  #within<Result>(
    limits: WaitOptions,
    steps: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    return withTimeout(forOneAttempt(limits), this.tooLate.bind(this), steps)
  }

  tooLate(): Error {
    const resource = resourceOf({ space: this.lockspace.name, name: this.name })
    const why = 'the call is too late for its run, so the job may have run elsewhere'
    return new LockTimeoutError({ resource, mode: 'EX' }, why)
  }
}

function forOneAttempt(limits: WaitOptions): WaitOptions {
  return (limits.timeoutMs ?? Infinity) > 0 ? limits : { ...limits, timeoutMs: ATTEMPT_MS }
}

/** Periods follow the date that the program sees. A frozen date must not block a real cluster's `atLeastMs` for good. */
function dueNow({ everyMs }: RunName): number {
  return everyMs === undefined && timeoutClock.isReal() ? timeOfDay() : programDate()
}

function programDate(): number {
  // biome-ignore lint/style/noRestrictedGlobals: `dueAt` comes from this clock, which a test may fake.
  return Date.now()
}

/**
 * A test may fake `Date`, and still give a real time. The nearer clock is meant. But the markers of a test cluster
 * expire with the fake timers, so there a time that they have merely passed is late.
 */
function onRealClock(dueAt: number): number {
  const [now, agoByDate] = [timeOfDay(), programDate() - dueAt]
  const mayBeReal = timeoutClock.isReal() || dueAt === TIME_ORIGIN || Math.abs(agoByDate) > DAY_MS
  return mayBeReal && Math.abs(now - dueAt) <= Math.abs(agoByDate) ? dueAt : now - agoByDate
}
