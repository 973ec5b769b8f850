/**
 * Decides which program runs a job, for `runOnce` and `holdfast run`.
 *
 * Invariant: a job begins only when its marker is committed, and when its program has held the job's lock ever since
 * it saw, in time, that there was no marker. *In time* is within the `claimMs` of its plan, so the marker of
 * an earlier run cannot have expired by then.
 */

import { recipeLabels } from '@holdfast/lock-engine/internal'
import { delay, performance, timeOfDay } from '@holdfast/transport/timers'
import { LockLostError, LockTimeoutError } from '../base/errors.ts'
import { type Name, nameOf, resourceOf } from '../base/name.ts'
import {
  deadline,
  eitherSignal,
  TIME_IS_UP,
  timeoutClock,
  type WaitOptions,
  withTimeout,
} from '../base/waiting.ts'
import type { Lock } from '../lock/lock.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { newReservationId, unreserve } from '../lock/reservation.ts'
import { type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import type { LockspaceContext } from '../lockspace/lockspace-context.ts'
import { repeatInAnySession } from '../session/queries.ts'
import { RunMarker } from './run-marker.ts'
import { planRun, type RunName, type RunPlan } from './run-plan.ts'

/** How long the locks of a lost session may remain in a working cluster, in ms: the longest lease, and a recovery. */
const LINGER_MS = 15_000
const RETRY_MS = 250
const DAY_MS = 86_400_000
/** Read before a test fakes it. */
const TIME_ORIGIN = globalThis.performance.timeOrigin
/** The losses that an operator or the program itself has asked for. */
const FINAL_LOSSES: readonly LockLostError['reason'][] = ['revoked', 'asked', 'lockspace-left']

/**
 * For each connection and job, the marker of an attempt that lost its session before the job began, as in a long outage
 * of the store. The next attempt removes it, even that of another call: the agent repeats its calls by itself.
 */
const abandonedBy = new WeakMap<object, Map<string, string>>()

/** The attempt of one program to run a job. */
export class RunClaim {
  readonly marker: RunMarker | undefined
  readonly lockspace: Lockspace
  readonly name: Name
  /** What remains of the caller's own limits. */
  readonly timeLeft: () => WaitOptions
  readonly plan: RunPlan
  /** The time since the run was due, in ms. */
  readonly #ageMs: () => number
  readonly #context: LockspaceContext | undefined
  readonly #abandoned: Map<string, string>
  readonly #key: string

  constructor(lockspace: Lockspace, name: Name, terms: RunName & WaitOptions) {
    const { dueAt = dueNow(terms) } = terms
    const [realDueAt, calledAt] = [onRealClock(dueAt), timeoutClock.now()]
    // The monotonic clock stops while the machine is suspended, and the wall clock may be set back.
    this.#ageMs = () => Math.max(timeOfDay() - realDueAt, timeoutClock.now() - calledAt)
    this.lockspace = lockspace
    this.name = name
    this.#context = NamedLockspace.contextOf(lockspace)
    const connection = this.#context?.manager ?? lockspace
    this.#abandoned = abandonedBy.getOrInsertComputed(connection, () => new Map())
    this.#key = JSON.stringify([this.#context?.space, nameOf(name)])
    this.timeLeft = deadline(terms)
    this.plan = planRun(terms, dueAt)
    // A timer may fire before its `dueAt`.
    const lifeMs = this.plan.lifeMs + Math.max(0, realDueAt - timeOfDay())
    const isMarked = terms.atLeastMs !== 0
    this.marker = isMarked ? new RunMarker(lockspace, name, { ...this.plan, lifeMs }) : undefined
  }

  get isInTime(): boolean {
    return this.#ageMs() < this.plan.claimMs
  }

  /** The lock of the job, when the marker is set. `undefined` if the job runs or has run elsewhere. */
  async take(): Promise<Lock | undefined> {
    let doubtsUntil = 0
    for (; ; await delay(RETRY_MS)) {
      const id = this.#abandoned.get(this.#key)
      if (id !== undefined) {
        await this.#withdraw(id)
        // The locks of the lost session may outlast its marker, so a busy lock proves no other run yet.
        doubtsUntil = performance.now() + LINGER_MS
      }
      const outcome = await this.#tryToTake(newReservationId())
      if (outcome === 'interrupted') continue
      if (outcome !== undefined || performance.now() >= doubtsUntil) return outcome
    }
  }

  /** Removes the marker of an interrupted attempt, in case it was committed. */
  async #withdraw(id: string): Promise<void> {
    const { manager, space } = this.#context as LockspaceContext
    await withTimeout(this.#limits(this.plan.claimMs), this.tooLate.bind(this), (signal) =>
      repeatInAnySession(
        () => manager.next(signal),
        (session) => unreserve(session, space, id, signal),
      ),
    )
    if (this.#abandoned.get(this.#key) === id) this.#abandoned.delete(this.#key)
  }

  async #tryToTake(id: string): Promise<Lock | undefined | 'interrupted'> {
    const lock = await this.tryInTime()
    if (lock === undefined) return undefined
    try {
      if (await this.#mark(lock, id)) return lock
      await lock[Symbol.asyncDispose]()
      return undefined
    } catch (error) {
      const loss: unknown = lock.signal.reason
      await lock[Symbol.asyncDispose]()
      if (!LockLostError.is(loss)) throw error
      if (!this.marker || !this.#context || FINAL_LOSSES.includes(loss.reason)) throw loss
      this.#abandoned.set(this.#key, id)
      return 'interrupted'
    }
  }

  /** False if a marker is there already. */
  async #mark(lock: Lock, id: string): Promise<boolean> {
    const signal = eitherSignal(this.timeLeft().signal, lock.signal)
    if (await this.marker?.isSet({ ...this.#limits(this.plan.claimMs), signal })) return false
    if (!this.isInTime) throw this.tooLate()
    await this.marker?.compact(lock)
    await this.marker?.set(lock, () => ({ ...this.#limits(this.plan.commitMs), signal }), id)
    lock.assertHeld()
    return true
  }

  /** The lock, if it is free and the call is not too late for it. */
  async tryInTime(params: AcquireOptions = {}): Promise<Lock | undefined> {
    // A job that reads the date must see that of its period. Timers round down.
    const earlyMs = (this.plan.earlyMs ?? 0) - this.#ageMs()
    if (earlyMs > 0 && timeoutClock.isReal()) await delay(earlyMs + 2)
    if (!this.isInTime) throw this.tooLate()
    const options = { ...params, ...this.#limits(this.plan.claimMs), label: recipeLabels.runOnce }
    const lock = await this.lockspace.tryAcquire(this.name, options)
    // After a stall, a process receives its grant before its timers fire.
    if (lock === undefined || this.isInTime) return lock
    lock.release()
    throw this.tooLate()
  }

  /** The caller's limits, cut off at that age of the run. */
  #limits(ageMs: number): WaitOptions {
    const { timeoutMs: givenMs = Number.POSITIVE_INFINITY, ...rest } = this.timeLeft()
    const timeoutMs = Math.min(givenMs, Math.max(TIME_IS_UP, ageMs - this.#ageMs()))
    return Number.isFinite(timeoutMs) ? { ...rest, timeoutMs } : rest
  }

  tooLate(): Error {
    const resource = resourceOf({ space: this.lockspace.name, name: this.name })
    const why = 'the call is too late for its run, so the job may have run elsewhere'
    return new LockTimeoutError({ resource, mode: 'EX' }, why)
  }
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
