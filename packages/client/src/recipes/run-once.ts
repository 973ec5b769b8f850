/**
 * Runs a job on only one machine, when a timer starts it on all of them.
 *
 *     schedule('0 3 * * *', () => runOnce(lockspace, 'nightly', { atLeastMs: 60_000 }, cleanUp))
 *
 * A short job may finish before the other machines' clocks reach three o'clock, so the program keeps the lock
 * for `atLeastMs`. That must be twice the clock skew, and shorter than the interval between runs. One half
 * covers the skew, the other the time to reach a node: a call that takes longer may have missed the run.
 */

import { recipeLabels } from '@holdfast/lock-engine/internal'
import { isShape, option } from '@holdfast/primitives/internal'
import { performance, timeOfDay } from '@holdfast/transport/timers'
import { checkedOptions } from '../base/check-options.ts'
import { LockTimeoutError } from '../base/errors.ts'
import { warnOfFallback } from '../base/fallback-warning.ts'
import { type Name, resourceOf } from '../base/name.ts'
import {
  deadline,
  eitherSignal,
  timeoutClock,
  untilAbort,
  type WaitOptions,
} from '../base/waiting.ts'
import { startHoldLimit } from '../lock/hold-limit.ts'
import type { Lock } from '../lock/lock.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { bytes } from '../lock/values.ts'
import { type LockBody, type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import { watchCall } from '../session/running-tasks.ts'
import { bodyAndOptions, holdChecks } from './arguments.ts'
import { acquireNested, runInsideRecipe } from './nested-calls.ts'
import { RunMarker } from './run-marker.ts'

/** How long other programs are kept from starting a job. */
export interface RunOnceOptions {
  /** For how long after its start no other program may start the job, in ms. */
  readonly atLeastMs: number
  /**
   * When the timer was due, as `Date.now()` counts. Default: now. A process that cron starts gives
   * `performance.timeOrigin`, so that a slow `connect` counts, too.
   */
  readonly dueAt?: number
  /**
   * Makes the other programs wait until the job is done. When the job fails or its program dies, one of them
   * starts the job again at once. So a job that was nearly done may run twice. Default false: the others do not wait,
   * and a failed job is not repeated.
   */
  readonly takeOver?: boolean
  /**
   * Leaves a marker that excludes the others for `atLeastMs` even if this program dies earlier. It survives the
   * failure of any one node of several, and on a store that of all. All machines must set this option.
   */
  readonly leaveMark?: boolean
  /**
   * Settles the call when the job has ended. The lock stays in the background for the rest of `atLeastMs`. The program may
   * end before that, so `leaveMark` is then true by default, and the other machines need it, too. Default false.
   */
  readonly returnEarly?: boolean
  /** Gives the lock back as soon as the job has ended. Before the job, it ends the call. */
  readonly signal?: AbortSignal
  /**
   * How long the call may wait before the job, in ms. Then it rejects with `LockTimeoutError`. It cannot
   * extend the built-in timeout of `runOnce`.
   */
  readonly timeoutMs?: number
  /**
   * How long the job may run, in ms. Then its signal aborts with `LockLostError`, and the client releases the lock,
   * even within `atLeastMs`. A job that ends in time keeps its lock for all of `atLeastMs`. Default: no limit.
   */
  readonly maxHoldMs?: number
  /** Hides the wait from deadlock detection, as for work that the enclosing callback does not await. */
  readonly noDeadlockWait?: boolean
}

const isRunOnceOptions = isShape<RunOnceOptions>(
  { atLeastMs: option.millis },
  {
    dueAt: option.millis,
    takeOver: option.flag,
    leaveMark: option.flag,
    returnEarly: option.flag,
    ...holdChecks,
  },
)

/**
 * The value block after the job. It lives only while other programs wait for the lock, and tells them that the
 * job is done.
 */
const JOB_DONE = Uint8Array.of(1)

const label = recipeLabels.runOnce

/** The minimum time that a call gets to reach a node, in ms, however short `atLeastMs` is. */
const REACH_MS_MIN = 1_000

/**
 * Runs the job, unless another program runs it or started it less than `atLeastMs` ago. Resolves with true if
 * it ran here. Rejects with the error of the job, and with `LockLostError` when the lock was lost meanwhile.
 * Rejects with `LockTimeoutError` when no node could grant within half of `atLeastMs`, or within a second if that is more.
 *
 * Without `returnEarly`, the promise settles when others may start the job. Until then the process must live, and its connection must
 * stay open, unless it gives `leaveMark`.
 */
export function runOnce(
  lockspace: Lockspace,
  name: Name,
  options: RunOnceOptions,
  job: LockBody<unknown>,
): Promise<boolean>
/** The same with options last. */
export function runOnce(
  lockspace: Lockspace,
  name: Name,
  job: LockBody<unknown>,
  options: RunOnceOptions,
): Promise<boolean>
export function runOnce(
  lockspace: Lockspace,
  name: Name,
  first: RunOnceOptions | LockBody<unknown>,
  second: typeof first,
): Promise<boolean> {
  return watchCall(() => run(lockspace, name, ...bodyAndOptions('runOnce', first, second)))
}

async function run(
  lockspace: Lockspace,
  name: Name,
  job: LockBody<unknown>,
  given?: RunOnceOptions,
): Promise<boolean> {
  const options = checkedOptions(isRunOnceOptions, given as RunOnceOptions, 'runOnce')
  const { atLeastMs, returnEarly = false, leaveMark = returnEarly } = options
  const { dueAt = timeoutClock.isReal() ? timeOfDay() : programDate() } = options
  const early = returnEarly ? Promise.withResolvers<true>() : undefined
  const reachMs = timeToReach(onRealClock(dueAt), atLeastMs)
  const call = { lockspace, name, timeLeft: deadline(options), reachMs, early }
  const marker = new RunMarker(lockspace, name, dueAt, leaveMark ? atLeastMs : 0)
  const whole = runAndStay(call, job, marker, options)
  // After an early answer the race drops a failure of the rest. The job has ended, whatever becomes of its lock.
  return await (early === undefined ? whole : Promise.race([early.promise, whole]))
}

/** Runs the job, and keeps its lock for `atLeastMs`. */
async function runAndStay(
  call: Call,
  job: LockBody<unknown>,
  unsetMarker: RunMarker,
  { atLeastMs, takeOver = false, signal, maxHoldMs }: RunOnceOptions,
): Promise<boolean> {
  const { lockspace, timeLeft, early } = call
  await using lock = await (takeOver ? waitForTurn(call) : tryInTime(call))
  if (lock === undefined) return false
  const end = eitherSignal(signal, lock.signal)
  const limits = (): WaitOptions => ({ ...timeLeft(), signal: end })
  await using marker = unsetMarker
  if (await marker.isSet(limits)) return false
  if (!takeOver) await marker.set(lock, limits())
  lock.assertHeld()
  signal?.throwIfAborted()
  const since = timeoutClock.now()
  const leftMs = (): number => atLeastMs - (timeoutClock.now() - since)
  const stay = async (): Promise<void> => {
    const drain = NamedLockspace.contextOf(lockspace)?.manager.drain
    // A marker outlasts `close`. Without one, only the lock keeps the others from repeating the job.
    if (marker.isLeft) drain?.ignored.add(lock.handle).add((marker.lock ?? lock).handle)
    if (takeOver && drain) {
      await keep(lock, leftMs, eitherSignal(signal, drain.signal))
      // `close` would invalidate the value of a writer, and a waiting program would take that for a crash.
      if (drain.hasBegun) await lock.convert('CR', { value: JOB_DONE }).catch(() => undefined)
    }
    await keep(lock, leftMs, signal)
    // The marker may outlive the lock.
    if (!lock.held && marker.lock !== undefined) await keep(marker.lock, leftMs, signal)
  }
  try {
    const endLimit = startHoldLimit(lock, maxHoldMs)
    await runInsideRecipe(lockspace, [lock], () => job(lock)).finally(endLimit)
    if (!lock.held) lock.signal.throwIfAborted()
    if (takeOver) await markDone(call, lock, marker, end)
    if (leftMs() > 0) early?.resolve(true)
  } catch (error) {
    // Another program repeats the job as soon as the lock is free.
    if (takeOver) throw error
    if (leftMs() > 0) early?.reject(error)
    await stay()
    throw error
  }
  await stay()
  await marker.endReservation()
  if (takeOver && lock.held && lock.mode !== 'CR') await lock.unlock({ value: JOB_DONE })
  return true
}

/** Waits until the time is over, the lock is lost, or the signal aborts. */
async function keep(lock: Lock, leftMs: () => number, signal?: AbortSignal): Promise<void> {
  if (!lock.held || leftMs() <= 0) return
  await untilAbort([lock.signal, signal], (stop) => timeoutClock.wait(leftMs(), stop))
}

/** With `takeOver`, only a job that is done keeps the others away. It stays done when a step here fails. */
async function markDone(
  call: Call,
  lock: Lock,
  marker: RunMarker,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted) return
  await marker.set(lock, { signal }).catch((error: unknown) => {
    if (!signal.aborted) warnOfFallback('noMarker', error)
  })
  if (call.early === undefined) return
  // Callers with `returnEarly` wait for PW, so CR lets them read the value at once. It keeps all other callers out.
  await lock.convert('CR', { value: JOB_DONE }).catch(() => undefined)
}

interface Call {
  readonly lockspace: Lockspace
  readonly name: Name
  readonly timeLeft: () => WaitOptions
  /** How long the call may still take to reach a node. */
  readonly reachMs: () => number
  /** Answers a caller that gave `returnEarly`. */
  readonly early: PromiseWithResolvers<true> | undefined
}

function programDate(): number {
  // biome-ignore lint/style/noRestrictedGlobals: `dueAt` comes from this clock, which a test may fake.
  return Date.now()
}

/** A test may fake `Date`, and still give a real time such as `performance.timeOrigin`. The nearer clock is meant. */
function onRealClock(dueAt: number): number {
  const [now, agoByDate] = [timeOfDay(), programDate() - dueAt]
  return Math.abs(agoByDate) < Math.abs(now - dueAt) ? now - agoByDate : dueAt
}

/**
 * Reads both clocks: the monotonic clock stops while the machine is suspended, and the wall clock may be set
 * back.
 */
function timeToReach(dueAt: number, atLeastMs: number): () => number {
  const allMs = atLeastMs === 0 ? Number.POSITIVE_INFINITY : Math.max(atLeastMs / 2, REACH_MS_MIN)
  const calledAt = performance.now()
  return () => allMs - Math.max(timeOfDay() - dueAt, performance.now() - calledAt)
}

/** The lock, if it is free and the call is not too late for it. */
async function tryInTime(call: Call, params: AcquireOptions = {}): Promise<Lock | undefined> {
  const { lockspace, name, timeLeft, reachMs } = call
  if (reachMs() <= 0) throw tooLate(call)
  const limits = timeLeft()
  const timeoutMs = Math.min(limits.timeoutMs ?? Number.POSITIVE_INFINITY, reachMs())
  const limit = Number.isFinite(timeoutMs) ? { timeoutMs } : {}
  const lock = await lockspace.tryAcquire(name, { ...params, ...limits, ...limit, label })
  // After a stall, a process receives its grant before its timers fire.
  if (lock === undefined || reachMs() > 0) return lock
  lock.release()
  throw tooLate(call)
}

/** Waits for the lock; `undefined` when the job is done by then. */
async function waitForTurn(call: Call): Promise<Lock | undefined> {
  const { lockspace, name, timeLeft, reachMs, early } = call
  const mode = early === undefined ? 'EX' : 'PW'
  // This lock keeps the value block. A program that loses it may have missed the end of the job.
  const witness = await tryInTime(call, { mode: 'NL', anyOrder: true })
  try {
    const lock = await acquireNested(lockspace, name, {
      ...timeLeft(),
      mode,
      useValue: true,
      label,
    })
    const isDone = lock.read(bytes).state === 'valid'
    if (!isDone && (witness?.held === true || reachMs() > 0)) return lock
    await lock[Symbol.asyncDispose]()
    if (isDone) return undefined
    throw tooLate(call)
  } finally {
    witness?.release()
  }
}

function tooLate({ lockspace, name }: Call): Error {
  const resource = resourceOf({ space: lockspace.name, name })
  const why = 'the call is too late for its `atLeastMs`, so the job may have run elsewhere'
  return new LockTimeoutError({ resource, mode: 'EX' }, why)
}
