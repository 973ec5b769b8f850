/**
 * Runs a job on only one machine, when a timer starts it on all of them.
 *
 *     setInterval(() => runOnce(lockspace, 'report', { everyMs: 86_400_000 }, report), 60_000)
 *
 * A short job may finish before the other machines call, so each run leaves a marker (`run-claim.ts`).
 */

import { types } from 'node:util'
import { recipeLabels } from '@holdfast/lock-engine/internal'
import { isShape, messageOf, option, worded } from '@holdfast/primitives/internal'
import { checkedOptions } from '../base/check-options.ts'
import { LockRefusedError } from '../base/errors.ts'
import type { Name } from '../base/name.ts'
import { deadline, eitherSignal, timeoutClock, untilAbort } from '../base/waiting.ts'
import { lossOf, resultUnlessLost } from '../lock/body.ts'
import { withDefaults } from '../lock/defaults.ts'
import { startHoldLimit } from '../lock/hold-limit.ts'
import type { Lock } from '../lock/lock.ts'
import { bytes } from '../lock/values.ts'
import { type LockBody, type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import { watchCall } from '../session/running-tasks.ts'
import { bodyAndOptions, holdChecks } from './arguments.ts'
import { acquireNested, runInsideRecipe } from './nested-calls.ts'
import { RunClaim } from './run-claim.ts'
import type { Tick } from './run-plan.ts'

/** Names the run of a job. Give one of `everyMs`, `tick` and `atLeastMs`. */
export interface RunOnceOptions {
  /**
   * The job runs once in each period of this length, in ms, however often it is called. Periods count from 1970 in UTC,
   * by the caller's clock. A call up to 500 ms before a period counts as an early timer, and waits for it.
   */
  readonly everyMs?: number
  /**
   * The job runs once for each tick: the planned time of the run, or its name, such as `2027-01`. All machines must
   * give the same. A time is a `Date`, its number, or its ISO text with a zone. Each name takes room in the cluster for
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
  /** @deprecated Every run leaves a marker. Only true is accepted, beside `atLeastMs`. */
  readonly leaveMark?: boolean
  /** @deprecated Every call ends with its job. Only true is accepted, beside `atLeastMs`. */
  readonly returnEarly?: boolean
  /** Ends the call while it waits for the job. */
  readonly signal?: AbortSignal
  /**
   * How long the call may wait before the job, in ms. Then it rejects with `LockTimeoutError`. It cannot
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
const isAlwaysOn = worded<boolean>('true or left out: it is always on', (flag) => flag === true)

const isRunOnceOptions = isShape<RunOnceOptions>(
  {},
  {
    everyMs: option.whole(1, Number.MAX_SAFE_INTEGER),
    tick: isTick,
    atLeastMs: option.millis,
    dueAt: option.millis,
    takeOver: option.flag,
    leaveMark: isAlwaysOn,
    returnEarly: isAlwaysOn,
    ...holdChecks,
  },
)

/** For each option that names a run, those that it has no use for. */
const CONFLICTS = {
  everyMs: ['tick', 'atLeastMs', 'leaveMark', 'returnEarly'],
  tick: ['atLeastMs', 'dueAt', 'leaveMark', 'returnEarly'],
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
 * Resolves with true when the job has ended here, and with false if it runs or has run elsewhere. Rejects with the
 * error of the job, and with `LockLostError` when the lock was lost meanwhile. While the cluster is away the call waits:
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
  return watchCall(() => run(lockspace, name, ...bodyAndOptions('runOnce', first, second)))
}

async function run(
  space: Lockspace,
  name: Name,
  job: LockBody<unknown>,
  given?: RunOnceOptions,
): Promise<boolean> {
  const own = checkedOptions(isRunOnceOptions, given as RunOnceOptions, 'runOnce')
  const [lockspace, defaults] = NamedLockspace.splitDefaults(space)
  // A timeout that suits requests would cost the job its run in each short outage.
  const options = withDefaults(own, defaults, ['maxHoldMs'])
  assertOneName(options)
  const early = Promise.withResolvers<true>()
  const whole = runAndStay(new RunClaim(lockspace, name, options), job, options, early)
  // After an early answer the race drops a failure of the rest. The job has ended, whatever becomes of its lock.
  return await Promise.race([early.promise, whole])
}

/** Runs the job. With `atLeastMs` its lock stays that long, but `early` answers the caller before. */
async function runAndStay(
  claim: RunClaim,
  job: LockBody<unknown>,
  { atLeastMs = 0, takeOver = false, signal, maxHoldMs }: RunOnceOptions,
  early: PromiseWithResolvers<true>,
): Promise<boolean> {
  const { lockspace, marker } = claim
  await using lock = await (takeOver ? waitForTurn(claim, atLeastMs > 0) : claim.take())
  if (lock === undefined) return false
  if (takeOver && (await isMarked(claim, lock))) return false
  const since = timeoutClock.now()
  const leftMs = (): number => atLeastMs - (timeoutClock.now() - since)
  const stay = async (): Promise<void> => {
    const drain = NamedLockspace.contextOf(lockspace)?.manager.drain
    // A marker outlasts `close`. Without one, only the lock keeps the others from repeating the job.
    if (marker?.isLeft) drain?.ignored.add(lock.handle)
    await keep(lock, leftMs, signal)
  }
  try {
    const endLimit = startHoldLimit(lock, maxHoldMs)
    const result = await runInsideRecipe(lockspace, [lock], () => job(lock)).finally(endLimit)
    resultUnlessLost(result, lock)
  } catch (error) {
    // With `takeOver`, another program repeats the job as soon as the lock is free.
    if (takeOver) throw error
    if (leftMs() > 0) early.reject(error)
    await stay()
    throw error
  }
  const failure = takeOver ? await markDone(claim, lock, leftMs() > 0) : undefined
  if (leftMs() > 0) early.resolve(failure ? Promise.reject(failure) : true)
  await stay()
  if (failure) throw failure
  return true
}

/** Waits until the time is over, the lock is lost, or the signal aborts. */
async function keep(lock: Lock, leftMs: () => number, signal?: AbortSignal): Promise<void> {
  if (!lock.held || leftMs() <= 0) return
  await untilAbort([lock.signal, signal], (stop) => timeoutClock.wait(leftMs(), stop))
}

/** Rejects if the marker could not be stored now. Otherwise a full cluster would let each call repeat the job. */
async function isMarked({ marker, timeLeft, plan }: RunClaim, lock: Lock): Promise<boolean> {
  const signal = eitherSignal(timeLeft().signal, lock.signal)
  if (await marker?.isSet({ ...timeLeft(), signal })) return true
  await marker?.compact(lock)
  const timeoutMs = Math.min(timeLeft().timeoutMs ?? Infinity, plan.commitMs)
  await marker?.probe(lock, deadline({ timeoutMs, signal }))
  lock.assertHeld()
  return false
}

/** The value block after the job. It lives only while other programs wait for the lock, and names the run that is done. */
function doneValue({ plan }: RunClaim): Uint8Array {
  return plan.series ? Buffer.from(`${plan.range.start}`) : Uint8Array.of(1)
}

/** With `takeOver`, only a job that is done keeps the others away. Returns the error for a marker that is not stored. */
async function markDone(claim: RunClaim, lock: Lock, stays: boolean): Promise<Error | undefined> {
  const failure = await claim.marker?.set(lock, deadline({ timeoutMs: claim.plan.commitMs })).then(
    () => undefined,
    (cause: unknown) => lossOf(lock) ?? unmarked(lock, cause),
  )
  const done = { value: doneValue(claim) }
  // CR lets those that wait for PW read the value at once. It keeps all other callers out.
  await (stays ? lock.convert('CR', done) : lock.unlock(done)).catch(() => undefined)
  return failure
}

/** The cause itself would mislead: a timeout says that nothing has run, and a closed session asks for another call. */
function unmarked({ resource }: Lock, cause: unknown): Error {
  const why = `the job is done, but has no marker, so it may run again: do not repeat the call, and remove this cause: ${messageOf(cause)}`
  return Object.assign(new LockRefusedError({ resource, mode: 'EX' }, why), { cause })
}

/** Waits for the lock; `undefined` when the job is done by then, or its period is over. */
async function waitForTurn(claim: RunClaim, stays: boolean): Promise<Lock | undefined> {
  // This lock keeps the value block. A program that loses it may have missed the end of the job.
  const witness = await claim.tryInTime({ mode: 'NL', anyOrder: true })
  try {
    const lock = await acquireNested(claim.lockspace, claim.name, {
      ...claim.timeLeft(),
      mode: stays ? 'PW' : 'EX',
      useValue: true,
      label: recipeLabels.runOnce,
    })
    const done = lock.read(bytes)
    const isDone = done.state === 'valid' && Buffer.compare(done.value, doneValue(claim)) === 0
    const hasSeenAll = witness?.held === true
    // Otherwise a job that outlasts its period would build a backlog. And a later run overwrites the value.
    const mayBeLate = hasSeenAll && claim.plan.series?.kind !== 'period'
    if (!isDone && (claim.isInTime || mayBeLate)) return lock
    await lock[Symbol.asyncDispose]()
    if (isDone || hasSeenAll) return undefined
    throw claim.tooLate()
  } finally {
    witness?.release()
  }
}
