import { unlessGenerator } from '../base/callbacks.ts'
import { errorOfBody, resultUnlessLost } from '../lock/body.ts'
import type { Lock } from '../lock/lock.ts'
import type { LockRecord } from '../lock/lock-record.ts'
import type { Drain } from '../manager/drain.ts'
import { beginTask, callIn, endTask, type Task } from '../session/running-tasks.ts'
import type { LockMode, LockRequest } from './arguments.ts'
import { asInterface } from './web-idl.ts'

/** The `Lock` that the callback gets. */
class WebLock {
  readonly #request: LockRequest
  readonly #token: bigint | undefined
  readonly #lock: Lock

  constructor(request: LockRequest, lock: Lock) {
    this.#request = request
    this.#token = lock.token
    this.#lock = lock
  }

  get name(): string {
    return this.#request.name
  }

  get mode(): LockMode {
    return this.#request.mode
  }

  get signal(): AbortSignal {
    return this.#lock.signal
  }

  get token(): bigint | undefined {
    return this.#token
  }
}
asInterface(WebLock, 'Lock')

/** Calls of this program that come before the unlock. Each is `undefined` when there is none. */
interface EarlierCalls {
  /** Resolves when a `steal` request for this lock is queued. */
  thief(): Promise<unknown> | undefined
  query(): Promise<unknown> | undefined
}

/**
 * Runs the callback, and gives the lock back when it has ended. Rejects at once when the lock is lost or
 * stolen; `lock.signal` tells the callback.
 */
export async function runUnderLock(
  lock: Lock,
  request: LockRequest,
  earlier: EarlierCalls,
  drain: Drain | undefined,
): Promise<unknown> {
  let running: Promise<unknown> | undefined
  // A lost lock stays at its node until the callback has ended. Only a thief does not wait for that.
  await using _ = {
    [Symbol.asyncDispose]: async () => {
      const release = (): void => lock.release()
      if (record.lostError() && running) void running.then(release, release)
      else await lock[Symbol.asyncDispose]()
    },
  }
  const record = lock.handle as LockRecord
  // The lock may have been lost since its grant. In that case the callback does not run.
  lock.assertHeld()
  request.signal?.throwIfAborted()
  // `close` aborts the signal, too, but leaves the lock to the callback.
  const { promise: breaking, reject } = Promise.withResolvers<never>()
  const steal = (): void => {
    record.askToStop(stolen(request.name))
    reject(lock.signal.reason)
  }
  drain?.webLocks.add(record)
  // Once `close` has left the lock to the end of the process, an unhandled rejection would fail that exit.
  record.onEnd(() => record.lostError() && !drain?.isUnrefed && reject(record.lostError()))
  lock.onBlocking((wanted) => wanted === 'EX' && steal())
  async function run(this: Task): Promise<unknown> {
    try {
      const web = new WebLock(request, lock)
      return unlessGenerator(await callIn(this, () => runCallback(request, web), undefined))
    } catch (error) {
      throw errorOfBody(error, [])
    } finally {
      endTask(this)
      const queued = earlier.thief()
      if (queued !== undefined) {
        // The `steal` request gets the lock ahead of the waiters.
        await queued
        steal()
      }
    }
  }
  try {
    running = run.call(beginTask([lock]))
    return resultUnlessLost(await Promise.race([breaking, running]), lock)
  } finally {
    await Promise.race([breaking, earlier.query()]).catch(() => undefined)
  }
}

/** Web IDL calls the callback without `this`. Whatever it throws rejects the promise. */
export async function runCallback(
  { callback }: LockRequest,
  lock: WebLock | null,
): Promise<unknown> {
  return callback(lock)
}

/** The message is the one that `navigator.locks` of Node.js has. */
function stolen(name: string): DOMException {
  const error = new DOMException('The operation was aborted', 'AbortError')
  const cause = new Error(`somebody stole the lock "${name}": request with \`steal\``)
  return Object.defineProperty(error, 'cause', { value: cause })
}
