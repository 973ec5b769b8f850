/**
 * Runs a job on only one machine, when a timer starts it on all of them.
 *
 *     setInterval(() => runOnce(lockspace, 'report', { everyMs: 86_400_000 }, report), 60_000)
 *
 * A short job may finish before the other machines call, so each run leaves a marker (`run-claim.ts`).
 */

import { types } from 'node:util'
import { isShape, option, visible, worded } from '@holdfast/primitives/internal'
import { checkedOptions } from '../base/check-options.ts'
import { textOfResource } from '../base/errors.ts'
import { type Name, resourceOf } from '../base/name.ts'
import { timeoutClock, untilAbort } from '../base/waiting.ts'
import { resultUnlessLost } from '../lock/body.ts'
import { withDefaults } from '../lock/defaults.ts'
import { startHoldLimit } from '../lock/hold-limit.ts'
import type { Lock } from '../lock/lock.ts'
import { type LockBody, type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import type { Drain } from '../manager/drain.ts'
import { watchCall } from '../session/running-tasks.ts'
import { bodyAndOptions, holdChecks } from './arguments.ts'
import { runInsideRecipe } from './nested-calls.ts'
import { RunClaim } from './run-claim.ts'
import { markDone, markFailed, takeOverRun } from './run-take-over.ts'
import type { Tick } from './run-tick.ts'

/** Names the run of a job. Give one of `everyMs`, `tick` and `atLeastMs`. */
export interface RunOnceOptions {
  /**
   * The job runs once in each period of this length, in ms, however often it is called. Periods count from 1970 in UTC,
   * by the caller's clock. A call up to 500 ms before a period counts as an early timer, and waits for it.
   */
  readonly everyMs?: number
  /**
   * The job runs once for each tick: the planned time of the run, or its name, such as `2027-01`. All machines must
   * give the same. A time is a `Date`, its number of ms, or its text with a zone. Each name takes room in the cluster for
   * 400 days, so give a job that runs more than daily its time.
   */
  readonly tick?: Tick
  /** For a job without a schedule: no other run starts within this time, in ms. With 0 only while the job runs. */
  readonly atLeastMs?: number
  /** The time of the call for `everyMs` or `atLeastMs`, as `Date.now()` counts. Default: now. */
  readonly dueAt?: number
  /**
   * Makes the other programs wait until the job is done. When the job fails or its program dies, one of them
   * starts the job again at once. So a job that was nearly done may run twice. So may one whose marker cannot be
   * stored after it: the call then rejects with `LockRefusedError`. Default false: the others do not wait, and a failed
   * job is not repeated.
   */
  readonly takeOver?: boolean
  /** Ends the call while it waits for the job. */
  readonly signal?: AbortSignal
  /**
   * How long the call may wait before the job, also for its turn, in ms. Then it rejects with `LockTimeoutError`. It cannot
   * extend the built-in timeout of `runOnce`.
   */
  readonly timeoutMs?: number
  /**
   * How long the job may run, in ms. Then its signal aborts with `LockLostError`, and the client releases the lock.
   * The marker stays. Default: no limit.
   */
  readonly maxHoldMs?: number
  /** Hides the wait from deadlock detection, as for work that the enclosing callback does not await. */
  readonly noDeadlockWait?: boolean
}

const isTick = worded<Tick>('a valid Date, a number or a text that is not empty', (tick) =>
  typeof tick === 'string' ? tick !== '' : Number.isFinite(types.isDate(tick) ? +tick : tick),
)

const isRunOnceOptions = isShape<RunOnceOptions>(
  {},
  {
    everyMs: option.whole(1, Number.MAX_SAFE_INTEGER),
    tick: isTick,
    atLeastMs: option.millis,
    dueAt: option.millis,
    takeOver: option.flag,
    ...holdChecks,
  },
)

/** For each option that names a run, those that it has no use for. */
const CONFLICTS = {
  everyMs: ['tick', 'atLeastMs'],
  tick: ['atLeastMs', 'dueAt'],
  atLeastMs: [],
} as const

function assertOneName(options: RunOnceOptions): void {
  const isGiven = (key: keyof RunOnceOptions): boolean => options[key] !== undefined
  const name = (['everyMs', 'tick', 'atLeastMs'] as const).find(isGiven)
  if (name === undefined)
    throw new TypeError('`runOnce` needs the period or the tick of its job: give everyMs or tick')
  const other = CONFLICTS[name].find(isGiven)
  if (other) throw new TypeError(`${other} does not go with ${name} in \`runOnce\`: leave it out`)
}

/**
 * Runs the job once for its period or tick, on whichever machine calls first, and never while an earlier run goes on.
 * That holds whatever becomes of that program, because each run leaves a marker in the cluster. Only `takeOver`
 * repeats a job.
 *
 * Resolves with true when the job has ended here, and with false if this very run has begun elsewhere. A period or planned
 * time also gives false, and a warning, while an earlier run is still at work. Any other call waits for its turn.
 *
 * Rejects with the error of the job, with `LockLostError` when the lock was lost meanwhile, and with `LockRefusedError` for a
 * run so long ago that the cluster cannot tell whether it has begun. While the cluster is away the call waits:
 * to the end of its period, an hour for a tick, or half of `atLeastMs`, and at least 30 s. Then it rejects with
 * `LockTimeoutError`, and has run nothing.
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
  const onSkip = (why: string): void => warnOfSkip(lockspace, name, why)
  return watchCall(() => runJob(lockspace, name, bodyAndOptions('runOnce', first, second), onSkip))
}

/** A job throws this if it knows that none of its work has begun. Its run then stays open. */
export const NOT_BEGUN: Error = new Error('the job has not begun')

/** As `runOnce`. `onSkip` gets the reason for a run that is skipped. */
export async function runJob(
  space: Lockspace,
  name: Name,
  [job, given]: readonly [LockBody<unknown>, RunOnceOptions | undefined],
  onSkip: (why: string) => void,
): Promise<boolean> {
  const own = checkedOptions(isRunOnceOptions, given as RunOnceOptions, 'runOnce')
  const [lockspace, defaults] = NamedLockspace.splitDefaults(space)
  // A timeout that suits requests would cost the job its run in each short outage.
  const options = withDefaults(own, defaults, ['maxHoldMs'])
  assertOneName(options)
  const claim = new RunClaim(lockspace, name, options)
  const early = Promise.withResolvers<true>()
  // After an early answer the race drops a failure of the rest. The job has ended, whatever becomes of its lock.
  const hasRun = await Promise.race([early.promise, runAndStay(claim, job, options, early)])
  if (claim.skipped !== undefined) onSkip(claim.skipped)
  return hasRun
}

function warnOfSkip(lockspace: Lockspace, name: Name, why: string): void {
  const job = visible(textOfResource(resourceOf({ space: lockspace.name, name })))
  const detail = `${job}: ${why}`
  process.emitWarning('a job has missed a run.', { type: 'HoldfastSkipWarning', detail })
}

/** Runs the job. With `atLeastMs` its lock stays that long, but `early` answers the caller before. */
async function runAndStay(
  given: RunClaim,
  job: LockBody<unknown>,
  options: RunOnceOptions,
  early: PromiseWithResolvers<true>,
): Promise<boolean> {
  await using claim = given
  const { atLeastMs = 0, takeOver = false, signal } = options
  const lock = await (takeOver ? takeOverRun(claim, atLeastMs > 0) : claim.take())
  if (lock === undefined) return false
  const [since, begunAt] = [timeoutClock.now(), claim.now]
  const leftMs = (): number => atLeastMs - (timeoutClock.now() - since)
  const stay = async (): Promise<void> => {
    // A marker outlasts `close`. Without one, only the lock keeps the others from repeating the job.
    if (claim.marker?.isLeft) drainOf(claim)?.ignored.add(lock.handle)
    claim.unguard()
    await keep(lock, leftMs, signal)
  }
  try {
    await work(claim, lock, job, options)
  } catch (error) {
    // With `takeOver`, another program repeats the job as soon as the lock is free.
    if (takeOver) await markFailed(claim, lock)
    if (takeOver || !claim.hasBegun) throw error
    if (leftMs() > 0) early.reject(error)
    await stay()
    throw error
  }
  const failure = takeOver ? await markDone(claim, lock, begunAt, leftMs() > 0) : undefined
  if (leftMs() > 0) early.resolve(failure ? Promise.reject(failure) : true)
  await stay()
  if (failure) throw failure
  return true
}

async function work(
  claim: RunClaim,
  lock: Lock,
  job: LockBody<unknown>,
  { takeOver, signal, maxHoldMs }: RunOnceOptions,
): Promise<void> {
  for (const stop of [signal, lock.signal]) stop?.throwIfAborted()
  // Nobody repeats this job, so a graceful stop lets it finish.
  if (!takeOver) drainOf(claim)?.finishing.add(lock.handle)
  const turn = await claim.announce()
  // It ends with the job, which may await `close`.
  if (turn) drainOf(claim)?.ignored.add(turn.handle)
  const endLimit = startHoldLimit(lock, maxHoldMs)
  const begin = async (): Promise<unknown> => {
    claim.begin()
    try {
      return await job(lock)
    } finally {
      claim.guard(lock)
    }
  }
  try {
    resultUnlessLost(await runInsideRecipe(claim.lockspace, [lock], begin), lock)
  } catch (error) {
    if (error === NOT_BEGUN) claim.hasBegun = false
    throw error
  } finally {
    endLimit()
    if (claim.hasBegun) turn?.release()
  }
}

function drainOf({ lockspace }: RunClaim): Drain | undefined {
  return NamedLockspace.contextOf(lockspace)?.manager.drain
}

/** Waits until the time is over, the lock is lost, or the signal aborts. */
async function keep(lock: Lock, leftMs: () => number, signal?: AbortSignal): Promise<void> {
  if (!lock.held || leftMs() <= 0) return
  await untilAbort([lock.signal, signal], (stop) => timeoutClock.wait(leftMs(), stop))
}
