/**
 * Runs a job on only one machine, when a timer starts it on all of them.
 *
 *     schedule('0 3 * * *', () => runOnce(lockspace, 'nightly', { atLeastMs: 60_000 }, cleanUp))
 *
 * A short job may finish before the other machines' clocks reach three o'clock, so each run leaves a marker
 * (`run-claim.ts`). The program also keeps the lock for `atLeastMs`, which stops callers that ignore markers.
 */

import { recipeLabels } from '@holdfast/lock-engine/internal'
import { isShape, option } from '@holdfast/primitives/internal'
import { checkedOptions } from '../base/check-options.ts'
import { warnOfFallback } from '../base/fallback-warning.ts'
import type { Name } from '../base/name.ts'
import { deadline, eitherSignal, timeoutClock, untilAbort } from '../base/waiting.ts'
import { startHoldLimit } from '../lock/hold-limit.ts'
import type { Lock } from '../lock/lock.ts'
import { bytes } from '../lock/values.ts'
import { type LockBody, type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import { watchCall } from '../session/running-tasks.ts'
import { bodyAndOptions, holdChecks } from './arguments.ts'
import { acquireNested, runInsideRecipe } from './nested-calls.ts'
import { RunClaim } from './run-claim.ts'

/** How long other programs are kept from starting a job. */
export interface RunOnceOptions {
  /**
   * For how long after its start no other program may start the job, in ms. Make it twice the clock skew or more,
   * and less than the time between runs. With 0 the others stay away only while the job runs.
   */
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
   * With false the call neither leaves a marker nor heeds one, and so needs no store. Then the job runs again if
   * its program ends within `atLeastMs`. Default true.
   */
  readonly leaveMark?: boolean
  /**
   * Resolves when the job has ended. The lock stays in the background for the rest of `atLeastMs`, and the program
   * may end before that. Default false.
   */
  readonly returnEarly?: boolean
  /** Gives the lock back as soon as the job has ended, but the marker stays. Before the job, it ends the call. */
  readonly signal?: AbortSignal
  /**
   * How long the call may wait before the job, in ms. Then it rejects with `LockTimeoutError`. It cannot
   * extend the built-in timeout of `runOnce`.
   */
  readonly timeoutMs?: number
  /**
   * How long the job may run, in ms. Then its signal aborts with `LockLostError`, and the client releases the lock,
   * even within `atLeastMs`. The marker stays. A job that ends in time keeps its lock for all of `atLeastMs`. Default: no limit.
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

/**
 * Runs the job, unless another program runs it or started it less than `atLeastMs` ago. That holds whatever becomes
 * of that program, because each run leaves a marker in the cluster. Only `takeOver` repeats a job.
 *
 * Resolves with true if the job ran here, and without `returnEarly` only after `atLeastMs`. Rejects at once with the
 * error of the job, and with `LockLostError` when the lock was lost meanwhile. Rejects with `LockTimeoutError`, and
 * runs nothing, when no node could grant within half of `atLeastMs`, or the marker was not stored within all of it.
 * For these limits `atLeastMs` counts as 2 s or more.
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
  const early = Promise.withResolvers<true>()
  const whole = runAndStay(new RunClaim(lockspace, name, options), job, options, early)
  // After an early answer the race drops a failure of the rest. The job has ended, whatever becomes of its lock.
  return await Promise.race([early.promise, whole])
}

/** Runs the job, and keeps its lock for `atLeastMs`. `early` answers the caller before that. */
async function runAndStay(
  claim: RunClaim,
  job: LockBody<unknown>,
  { atLeastMs, takeOver = false, returnEarly = false, signal, maxHoldMs }: RunOnceOptions,
  early: PromiseWithResolvers<true>,
): Promise<boolean> {
  const { lockspace, marker } = claim
  await using lock = await (takeOver ? waitForTurn(claim, returnEarly) : claim.take())
  if (lock === undefined) return false
  if (takeOver && (await isMarked(claim, lock))) return false
  const since = timeoutClock.now()
  const leftMs = (): number => atLeastMs - (timeoutClock.now() - since)
  const stay = async (): Promise<void> => {
    const drain = NamedLockspace.contextOf(lockspace)?.manager.drain
    // A marker outlasts `close`. Without one, only the lock keeps the others from repeating the job.
    if (marker?.isLeft) drain?.ignored.add(lock.handle)
    if (takeOver && drain) {
      await keep(lock, leftMs, eitherSignal(signal, drain.signal))
      // `close` would invalidate the value of a writer, and a waiting program would take that for a crash.
      if (drain.hasBegun) await lock.convert('CR', { value: JOB_DONE }).catch(() => undefined)
    }
    await keep(lock, leftMs, signal)
  }
  try {
    const endLimit = startHoldLimit(lock, maxHoldMs)
    await runInsideRecipe(lockspace, [lock], () => job(lock)).finally(endLimit)
    if (!lock.held) lock.signal.throwIfAborted()
  } catch (error) {
    // With `takeOver`, another program repeats the job as soon as the lock is free.
    if (takeOver) throw error
    if (leftMs() > 0) early.reject(error)
    await stay()
    throw error
  }
  if (takeOver) await markDone(claim, lock, returnEarly)
  if (returnEarly && leftMs() > 0) early.resolve(true)
  await stay()
  if (takeOver && lock.held && lock.mode !== 'CR') await lock.unlock({ value: JOB_DONE })
  return true
}

/** Waits until the time is over, the lock is lost, or the signal aborts. */
async function keep(lock: Lock, leftMs: () => number, signal?: AbortSignal): Promise<void> {
  if (!lock.held || leftMs() <= 0) return
  await untilAbort([lock.signal, signal], (stop) => timeoutClock.wait(leftMs(), stop))
}

async function isMarked({ marker, timeLeft }: RunClaim, lock: Lock): Promise<boolean> {
  const limits = timeLeft()
  return (
    (await marker?.isSet({ ...limits, signal: eitherSignal(limits.signal, lock.signal) })) ?? false
  )
}

/** With `takeOver`, only a job that is done keeps the others away. It stays done when a step here fails. */
async function markDone(claim: RunClaim, lock: Lock, returnEarly: boolean): Promise<void> {
  await claim.marker
    ?.set(lock, deadline({ timeoutMs: claim.lifeMs }))
    .catch((error: unknown) => warnOfFallback('noMarker', error))
  // Callers with `returnEarly` wait for PW, so CR lets them read the value at once. It keeps all other callers out.
  if (returnEarly) await lock.convert('CR', { value: JOB_DONE }).catch(() => undefined)
}

/** Waits for the lock; `undefined` when the job is done by then. */
async function waitForTurn(claim: RunClaim, returnEarly: boolean): Promise<Lock | undefined> {
  // This lock keeps the value block. A program that loses it may have missed the end of the job.
  const witness = await claim.tryInTime({ mode: 'NL', anyOrder: true })
  try {
    const lock = await acquireNested(claim.lockspace, claim.name, {
      ...claim.timeLeft(),
      mode: returnEarly ? 'PW' : 'EX',
      useValue: true,
      label: recipeLabels.runOnce,
    })
    const isDone = lock.read(bytes).state === 'valid'
    if (!isDone && (witness?.held === true || claim.isInTime)) return lock
    await lock[Symbol.asyncDispose]()
    if (isDone) return undefined
    throw claim.tooLate()
  } finally {
    witness?.release()
  }
}
