/**
 * Takes several locks: all of them, or none.
 *
 *     await requestAll(accounts, ['alice', 'bob'], async ({ locks: [alice, bob] }) => ...)
 *
 * A call tries all locks at once. It waits for a busy one only with the locks that come before it in the order of the
 * names' bytes. So two calls never wait for each other, in whatever order their names are given.
 */

import { type Check, defined, isShape, isUint8Array, option } from '@holdfast/primitives/internal'
import type { LockMode } from '@holdfast/session/internal'
import { delay } from '@holdfast/transport/timers'
import { withCallerStack } from '../base/caller-stack.ts'
import { checkedOptions } from '../base/check-options.ts'
import { LockTimeoutError } from '../base/errors.ts'
import { type Name, nameOf, resourceOf } from '../base/name.ts'
import { deadline, eitherSignal, withTimeout } from '../base/waiting.ts'
import { resultUnlessLost } from '../lock/body.ts'
import { withDefaults } from '../lock/defaults.ts'
import { limitHold } from '../lock/hold-limit.ts'
import type { Lock } from '../lock/lock.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import { runThrottled } from '../lockspace/throttled-call.ts'
import { beginTask, runTask, watchCall } from '../session/running-tasks.ts'
import { bodyAndOptions, type HoldOptions, holdChecks } from './arguments.ts'
import { acquireNested, runInsideRecipe } from './nested-calls.ts'

/** The options of `acquireAll` and `requestAll`. */
export interface AcquireAllOptions extends HoldOptions {
  /** The mode of all locks. Default `EX`. */
  readonly mode?: LockMode
}

const isAllOptions = isShape<AcquireAllOptions>(
  {},
  // The session rejects an invalid mode, and lists the valid ones.
  { mode: option.text as Check<LockMode>, ...holdChecks },
)

/** How long a call that fails waits for its unlocks, in ms. Their node may be the one that does not answer. */
const UNLOCK_MS = 100
/** Extra time after the timeout for free locks to be granted, in ms, as in `acquire`. */
const GRACE_MS = 250

/** The locks of one `acquireAll`, which are unlocked together. */
export interface LockSet extends AsyncDisposable {
  /** A lock for each name, in the order of the given names. */
  readonly locks: readonly Lock[]
  /** Aborts with the signal of any of the locks, so before one of them can pass on. */
  readonly signal: AbortSignal
  /** Throws `LockLostError` or `LockUnlockedError` unless all locks are held at this moment. */
  assertHeld(): void
  /**
   * Unlocks all locks, and resolves when others can have them. Does nothing the second time. Rejects like `unlock` of a
   * lock, as with `LockLostError` when one was lost before. The other locks are free even then.
   */
  unlock(): Promise<void>
}

/**
 * Waits until all locks are held. `timeoutMs` limits the whole wait. Rejects like `acquire`, and then holds no
 * lock. It also rejects when one lock is lost during the wait for the others. It locks in the order of `requestAll`.
 */
export function acquireAll(
  lockspace: Lockspace,
  names: readonly Name[],
  options: AcquireAllOptions = {},
): Promise<LockSet> {
  return watchCall(() => inTurn(lockspace, names, options, async (all) => all))
}

function inTurn<Result>(
  space: Lockspace,
  names: readonly Name[],
  given: AcquireAllOptions,
  use: (all: LockSet) => Promise<Result>,
): Promise<Result> {
  const [lockspace, defaults] = NamedLockspace.splitDefaults(space)
  const options = withDefaults(checkedOptions(isAllOptions, given, 'a set of locks'), defaults)
  // The program may change its arguments while the call waits.
  const own = names.map((name) => (isUint8Array(name) ? Uint8Array.from(name) : name))
  const { mode, signal, timeoutMs, maxHoldMs, noDeadlockWait } = options
  return runThrottled(lockspace, own[0] ?? '-', options, (left) =>
    takeAll(
      lockspace,
      own,
      defined<AcquireAllOptions>({ mode, signal, timeoutMs, maxHoldMs, noDeadlockWait, ...left }),
    ).then(use),
  )
}

async function takeAll(
  lockspace: Lockspace,
  names: readonly Name[],
  options: AcquireAllOptions,
): Promise<LockSet> {
  const { mode = 'EX', signal } = options
  const timeLeft = deadline(options)
  const byBytes = new Map(names.map((name) => [nameOf(name), name]))
  const held = new Map<string, Lock>()
  const lost = new AbortController()
  const sorted = [...byBytes].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, name]) => name)
  const params = (): AcquireOptions => ({
    ...timeLeft(),
    mode,
    ...(held.size > 0 && { signal: eitherSignal(signal, lost.signal) }),
  })
  const taken: Lock[] = []
  const waitFor = (name: Name): Promise<Lock> =>
    (runTask<Lock>).call(beginTask(taken), () => acquireNested(lockspace, name, params()))
  const add = (lock: Lock): void => {
    taken.push(lock)
    held.set(lock.resource.name, lock)
    const onLoss = (): void => lost.abort(lock.signal.reason)
    if (lock.signal.aborted) onLoss()
    else lock.signal.addEventListener('abort', onLoss)
  }
  try {
    // Each round tries twice as many names as the last one got, which bounds the wasted attempts when many
    // are busy.
    for (let size = sorted.length; held.size < sorted.length;) {
      const from = held.size
      const round = sorted.slice(from, from + size)
      if (round.length > 1) await takeFree(lockspace, round, params(), add)
      const busy = round[held.size - from]
      if (busy !== undefined) add(await waitFor(busy))
      size = 2 * (held.size - from)
    }
    lost.signal.throwIfAborted()
  } catch (error) {
    await Promise.race([unlockAll(held), delay(UNLOCK_MS, undefined, { ref: false })])
    throw withCallerStack(error, signal)
  }
  for (const lock of held.values()) limitHold(lock, options.maxHoldMs)
  const locks = names.flatMap((name) => held.get(nameOf(name)) ?? [])
  return {
    locks,
    signal: lost.signal,
    assertHeld() {
      for (const lock of locks) lock.assertHeld()
    },
    async unlock() {
      const ends = await Promise.allSettled([...held.values()].map((lock) => lock.unlock()))
      for (const end of ends) if (end.status === 'rejected') throw end.reason
    },
    [Symbol.asyncDispose]: () => unlockAll(held),
  }
}

/** Tries all names at once. Passes on the locks before the first busy name, and gives the others back. */
async function takeFree(
  lockspace: Lockspace,
  names: readonly Name[],
  options: AcquireOptions,
  add: (lock: Lock) => void,
): Promise<void> {
  const tries = await tryAll(lockspace, names, options)
  let hasGap = false
  for (const tried of tries) {
    const lock = tried.status === 'fulfilled' ? tried.value : undefined
    if (lock === undefined) hasGap = true
    else if (hasGap) lock.release()
    else add(lock)
  }
  for (const tried of tries) if (tried.status === 'rejected') throw tried.reason
}

/**
 * The attempts share one timer, because thousands of timers and errors would take longer than the timeout.
 */
async function tryAll(
  lockspace: Lockspace,
  names: readonly Name[],
  { timeoutMs = Infinity, mode = 'EX', ...limits }: AcquireOptions,
): Promise<readonly PromiseSettledResult<Lock | undefined>[]> {
  const open = new Set(names)
  const late = (): Error => {
    const [name = ''] = open
    const resource = resourceOf({ space: lockspace.name, name })
    const why = `no node has answered for ${open.size} of the locks`
    return new LockTimeoutError({ resource, mode }, why)
  }
  return await withTimeout({ ...limits, timeoutMs: timeoutMs + GRACE_MS }, late, (signal) => {
    const tryOne = (name: Name): Promise<Lock | undefined> =>
      lockspace.tryAcquire(name, { mode, signal }).finally(() => open.delete(name))
    return Promise.allSettled(names.map(tryOne))
  })
}

async function unlockAll(held: ReadonlyMap<string, Lock>): Promise<void> {
  await Promise.all([...held.values()].map((lock) => lock[Symbol.asyncDispose]()))
}

/**
 * Runs `body` under all the locks, and resolves with its result. Rejects with the error of `body`, or with
 * `LockLostError` when a lock was lost meanwhile.
 *
 * It locks in ascending order of the names' bytes, in UTF-8, so `page/10` comes before `page/2`. Code that takes some of
 * these locks one by one must keep that order, or it can deadlock with this call.
 */
export function requestAll<Result>(
  lockspace: Lockspace,
  names: readonly Name[],
  options: AcquireAllOptions,
  body: (held: LockSet) => Result | PromiseLike<Result>,
): Promise<Result>
/** The same without options, or with options last. */
export function requestAll<Result>(
  lockspace: Lockspace,
  names: readonly Name[],
  body: (held: LockSet) => Result | PromiseLike<Result>,
  options?: AcquireAllOptions,
): Promise<Result>
export function requestAll<Result>(
  lockspace: Lockspace,
  names: readonly Name[],
  first: AcquireAllOptions | ((held: LockSet) => Result | PromiseLike<Result>),
  second?: typeof first,
): Promise<Result> {
  return watchCall(() => {
    const [body, options = {}] = bodyAndOptions('requestAll', first, second)
    return inTurn(lockspace, names, options, async (all) => {
      await using held = all
      const result = await runInsideRecipe(lockspace, held.locks, () => body(held))
      return held.locks.reduce(resultUnlessLost<Result>, result)
    })
  })
}
