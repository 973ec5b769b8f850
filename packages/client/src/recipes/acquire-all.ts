/**
 * Takes several locks: all of them, or none.
 *
 *     await requestAll(accounts, ['alice', 'bob'], async ({ locks: [alice, bob] }) => ...)
 *
 * Every program takes the locks in the order of their names' bytes. So two calls never wait for each other, in
 * whatever order their names are given.
 */
import { type Check, isShape, option } from '@holdfast/primitives'
import type { LockMode } from '@holdfast/session'
import { assertOptions, assertWork, isSignal, isTimeLeft } from '../check-options.ts'
import type { Lock } from '../lock.ts'
import type { Lockspace } from '../lockspace.ts'
import { type Name, nameOf } from '../name.ts'
import { abortWith } from '../on-abort.ts'
import { deadline, type WaitOptions } from './deadline.ts'

export interface AcquireAllOptions extends WaitOptions {
  /** The mode of all locks. Default `EX`. */
  readonly mode?: LockMode
}

const isAllOptions = isShape<AcquireAllOptions>(
  {},
  // The session refuses a text that is no mode, and names the modes.
  { mode: option.text as Check<LockMode>, signal: isSignal, timeoutMs: isTimeLeft },
)

export interface LockSet extends AsyncDisposable {
  /** A lock for each name, in the order of the given names. */
  readonly locks: readonly Lock[]
  /** Aborts as soon as one of the locks is lost. */
  readonly signal: AbortSignal
  /** Throws `LockLostError` or `LockUnlockedError` unless all locks are held at this moment. */
  assertHeld(): void
}

/**
 * Waits until all locks are held. `timeoutMs` limits the whole wait. Rejects like `acquire`, and then holds no
 * lock. It also rejects when one lock is lost during the wait for the others.
 */
export async function acquireAll(
  lockspace: Lockspace,
  names: readonly Name[],
  options: AcquireAllOptions = {},
): Promise<LockSet> {
  assertOptions(isAllOptions, options, 'a set of locks')
  const { mode = 'EX', signal } = options
  const timeLeft = deadline(options)
  const places = new Map(names.map((name) => [nameOf(name), name]))
  const held = new Map<string, Lock>()
  const lost = new AbortController()
  const end = signal === undefined ? lost.signal : AbortSignal.any([signal, lost.signal])
  try {
    for (const [place, name] of [...places].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const lock = await lockspace.acquire(name, { ...timeLeft(), mode, signal: end })
      held.set(place, lock)
      abortWith(lost, lock.signal)
    }
  } catch (error) {
    await unlockAll(held)
    throw error
  }
  const locks = names.flatMap((name) => held.get(nameOf(name)) ?? [])
  return {
    locks,
    signal: lost.signal,
    assertHeld() {
      for (const lock of locks) lock.assertHeld()
    },
    [Symbol.asyncDispose]: () => unlockAll(held),
  }
}

async function unlockAll(held: ReadonlyMap<string, Lock>): Promise<void> {
  await Promise.all([...held.values()].map((lock) => lock[Symbol.asyncDispose]()))
}

/**
 * Runs `body` under all the locks, and resolves with its result. Rejects with the error of `body`, or with
 * `LockLostError` when a lock was lost meanwhile.
 */
export async function requestAll<Result>(
  lockspace: Lockspace,
  names: readonly Name[],
  body: (held: LockSet) => Result | PromiseLike<Result>,
  options: AcquireAllOptions = {},
): Promise<Result> {
  assertWork(body, 'the third argument of `requestAll`')
  await using held = await acquireAll(lockspace, names, options)
  const result = await body(held)
  for (const lock of held.locks) {
    // `held` looks at the clock. A lock that the body has unlocked is not lost.
    if (!lock.held) lock.signal.throwIfAborted()
  }
  return result
}
