/**
 * Detects self-deadlock: a recipe called from another recipe's body, for a lock that this body holds.
 *
 * Such a call is harmless unless the body awaits it. The async context shows which bodies a call comes from,
 * but only the async stack trace shows whether they await it (`running-tasks.ts`). Without that evidence the call
 * keeps waiting, unless the program has `detectDeadlocks`. Unlike the cluster's search, this check needs no option,
 * and understands a wait for any of several names.
 */

import { isCompatible } from '@holdfast/lock-engine/internal'
import type { LockMode } from '@holdfast/session/internal'
import { clearTimeout, delay, setTimeout } from '@holdfast/transport/timers'
import { sharedValue } from '../base/copies.ts'
import { LockDeadlockError } from '../base/errors.ts'
import { type Name, nameOf } from '../base/name.ts'
import { eitherSignal, type WaitOptions } from '../base/waiting.ts'
import { errorOfBody, startBody } from '../lock/body.ts'
import type { Lock } from '../lock/lock.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { type LockBody, type Lockspace, NamedLockspace, runUnder } from '../lockspace/lockspace.ts'
import {
  asDependencyOf,
  awaitingAmong,
  type Blocked,
  beginTask,
  enclosingTasks,
  runTask,
  type Task,
} from '../session/running-tasks.ts'

/** A function of the program that runs under locks. `locks` is empty once the function has ended. */
interface RunningBody extends Task {
  readonly lockspace: Lockspace
  locks: readonly Lock[]
}

/** A call that waits for any `count` of these names. */
interface Wanted {
  readonly lockspace: Lockspace
  readonly names: readonly Name[]
  readonly count: number
  readonly mode: LockMode
}

const { awaiting, passers } = sharedValue('nestedCalls', {
  /** The tasks that await a call, by that call, oldest first. */
  awaiting: new Map<Wanted, Blocked>(),
  /** The locks that were allowed to bypass the queue. */
  passers: new WeakSet<Lock>(),
})
/** The interval between checks of a waiting call, in ms. It doubles each time. */
const FIRST_PAUSE_MS = 50
const PAUSE_MS_MAX = 2_000

/** Runs the function of the program, and notes its locks for the calls that it makes. */
export async function runInsideRecipe<Result>(
  lockspace: Lockspace,
  locks: readonly Lock[],
  body: () => Result | PromiseLike<Result>,
  inferredSince?: Task['inferredSince'],
): Promise<Result> {
  try {
    return await (runTask<Result>).call(beginTask(locks, lockspace, inferredSince), () =>
      startBody(locks, body),
    )
  } catch (error) {
    throw errorOfBody(error, locks)
  }
}

/**
 * As `lockspace.acquire`. A request compatible with the enclosing body's lock bypasses the queue, whose
 * waiters may be waiting for that body.
 */
export function acquireNested(
  lockspace: Lockspace,
  name: Name,
  options: AcquireOptions,
  source: Pick<Lockspace, 'acquire'> = lockspace,
): Promise<Lock> {
  const wanted = { lockspace, names: [name], count: 1, mode: options.mode ?? 'EX' }
  const own = locksFor(wanted, enclosingTasks())
  if (own.length === 0) return source.acquire(name, options)
  const ask = (more: AcquireOptions): Promise<Lock> =>
    source.acquire(name, { ...options, ...more, keep: false })
  const isShared = own.every(({ mode }) => isCompatible(mode, wanted.mode))
  return isShared ? share(wanted, own, ask) : waitUnlessSelfBlocked(wanted, options, ask)
}

/**
 * Under a lock that has itself bypassed the queue, only an awaited call may bypass it. Otherwise a chain of
 * reads would starve a writer.
 */
async function share(
  wanted: Wanted,
  own: readonly Lock[],
  ask: (more: AcquireOptions) => Promise<Lock>,
): Promise<Lock> {
  if (own.every((lock) => passers.has(lock))) {
    const outer = enclosingTasks()
    await delay(0)
    if (locksFor(wanted, awaitingAmong(outer)).length === 0) return await ask({})
  }
  const lock = await ask({ anyOrder: true })
  passers.add(lock)
  return lock
}

/**
 * Waits with `wait`. Rejects with `LockDeadlockError` when functions that await such calls leave too few names.
 * A call with `timeoutMs` ends by itself, and its program may count on that error.
 */
export function waitUnlessSelfBlocked<Grant>(
  wanted: Wanted,
  { signal, timeoutMs = Number.POSITIVE_INFINITY, noDeadlockWait }: WaitOptions,
  wait: (limit: Pick<AcquireOptions, 'signal'>) => Promise<Grant>,
): Promise<Grant> {
  const outer = enclosingTasks()
  if (noDeadlockWait || Number.isFinite(timeoutMs) || locksFor(wanted, outer).length === 0)
    return wait({})
  const deadlock = new AbortController()
  return watchWait(wanted, wait({ signal: eitherSignal(signal, deadlock.signal) }), deadlock)
}

function watchWait<Grant>(
  wanted: Wanted,
  waiting: Promise<Grant>,
  deadlock: AbortController,
): Promise<Grant> {
  const outer = enclosingTasks()
  const { promise, resolve, reject } = Promise.withResolvers<Grant>()
  const tasks = NamedLockspace.contextOf(wanted.lockspace)?.manager.tasks
  tasks?.noteCaller(resolve)
  let timer: NodeJS.Timeout | undefined
  const checkIn = (ms: number): void => {
    timer = setTimeout(() => void asDependencyOf(resolve, () => check(ms)), ms).unref()
  }
  const check = (ms: number): void => {
    if (timer === undefined) return
    awaiting.set(
      wanted,
      tasks?.blockedBy(resolve) ?? { proven: awaitingAmong(outer), inferred: [] },
    )
    const error = selfDeadlockOf(wanted, 'proven') ?? selfDeadlockOf(wanted, 'inferred')
    if (error === undefined) checkIn(Math.min(2 * ms, PAUSE_MS_MAX))
    else {
      // The next call in the wait cycle must not fail, too.
      stop()
      deadlock.abort(error)
    }
  }
  const stop = (): void => {
    clearTimeout(timer)
    timer = undefined
    awaiting.delete(wanted)
  }
  checkIn(FIRST_PAUSE_MS)
  waiting.finally(stop).then(resolve, reject)
  return promise
}

/** Inferred waits count only against a call whose own wait is inferred. */
function selfDeadlockOf(wanted: Wanted, evidence: keyof Blocked): Error | undefined {
  const { names, count, mode } = wanted
  const inTheWay = (some: readonly Task[]): readonly Lock[] =>
    locksFor(wanted, some).filter((lock) => !isCompatible(lock.mode, mode))
  const [own] = inTheWay(awaiting.get(wanted)?.[evidence] ?? [])
  if (own === undefined) return undefined
  const place = [...awaiting.keys()].indexOf(wanted)
  // An earlier call that needs fewer names may get them, and then its function ends.
  const stuck = [...awaiting].flatMap(([other, some], at) =>
    at < place && other.count < count ? [] : [...some.proven, ...some[evidence]],
  )
  const blocked = new Set(inTheWay(stuck).map(({ name }) => name))
  if (names.length - blocked.size >= count) return undefined
  const cycle = `the call is awaited by the function that has this lock in ${own.mode}: call the recipe after that function, or pass the lock on`
  const advice = '. If the function does not await the call, give that `noDeadlockWait`'
  return new LockDeadlockError(
    { resource: own.resource, mode },
    evidence === 'proven' ? cycle : cycle + advice,
  )
}

/** The locks of the innermost recipe whose function runs the caller. */
export function enclosingLocks(): readonly Lock[] {
  return enclosingTasks().find(isBody)?.locks ?? []
}

function isBody(task: Task): task is RunningBody {
  return task.lockspace !== undefined
}

/** The locks of these functions on the wanted names. */
function locksFor(call: Wanted, some: readonly Task[]): readonly Lock[] {
  if (some.length === 0) return []
  // A semaphore builds its names only now.
  const { lockspace, names } = call
  const wanted = new Set(names.map(nameOf))
  return some
    .filter(isBody)
    .filter((body) => NamedLockspace.canConflict(body.lockspace, lockspace))
    .flatMap(({ locks }) => locks.filter((lock) => wanted.has(lock.resource.name) && lock.held))
}

/** Runs `body` under a lock, and gives the lock back, like `request` of a lockspace. */
export function runAndUnlock<Result>(
  lockspace: Lockspace,
  granting: Promise<Lock>,
  body: LockBody<Result>,
): Promise<Result> {
  return granting.then((lock) =>
    (runUnder<Result>).call(() => runInsideRecipe(lockspace, [lock], () => body(lock)), lock),
  )
}
