import { knownOptions, optionNames } from '@holdfast/primitives/internal'
import { textOfName } from '@holdfast/session'
import { unlessGenerator } from '../base/callbacks.ts'
import { assertCallback, assertObject, rejecting } from '../base/check-options.ts'
import { sharedSymbol } from '../base/copies.ts'
import { LockDeniedError } from '../base/errors.ts'
import { type Name, nameOf } from '../base/name.ts'
import { errorOfBody, resultUnlessLost, startBody } from '../lock/body.ts'
import type { LockspaceDefaults } from '../lock/defaults.ts'
import { partsOf } from '../lock/joint-lock.ts'
import type { Lock, WriteLock } from '../lock/lock.ts'
import type { LockHandle } from '../lock/lock-handle.ts'
import type { FirstCall } from '../lock/lock-record-parts.ts'
import { lockOptions, OF_ACQUIRE, OF_ENQUEUE, OF_PURGE } from '../lock/option-names.ts'
import type {
  AcquireOptions,
  AcquireOrphanOptions,
  AdoptOptions,
  EnqueueOptions,
} from '../lock/request-options.ts'
import { isTraced, traceEnqueued } from '../lock/traces.ts'
import { repeatInAnySession } from '../session/queries.ts'
import { beginTask, callIn, endTask, type Task, watchCall } from '../session/running-tasks.ts'
import { WITHOUT_HOLDER } from '../session/verdict.ts'
import { whoHas } from '../session/who-has.ts'
import { acquire, firstCall, newLock, withCaller } from './acquire.ts'
import type { LockspaceContext } from './lockspace-context.ts'

/** A set of names. The same name in another lockspace is another resource. */
export interface Lockspace {
  /** The human-readable name of the lockspace. */
  readonly name: string
  /**
   * Waits for a lock. Without an `owner` each lock is independent, also in deadlock detection: two tasks of
   * one program wait for each other's locks like two programs.
   *
   * Rejects with the signal's reason, or with one of these errors:
   *
   * - `LockDeniedError` (only with `noQueue`), `LockTimeoutError` (only with `timeoutMs`),
   *   `LockDeadlockError`;
   * - `LockRefusedError`, `LockQuotaError`;
   * - `TypeError` or `RangeError` for an invalid name or range;
   * - `SessionClosedError` after `close`, and `ConnectError` when the nodes refuse this program.
   *
   * While no node is up, the call waits for one. Only a call with `noQueue` and neither timeout nor signal
   * gives up after the retry budget, `patienceMs`.
   */
  acquire(name: Name, options?: AcquireOptions): Promise<Lock>
  /**
   * Takes a lock if it is free, and resolves with `undefined` if it is busy. While the cluster cannot tell, as when
   * the holder's node is dead, the call waits; `timeoutMs` limits that.
   */
  tryAcquire(name: Name, options?: Omit<AcquireOptions, 'noQueue'>): Promise<Lock | undefined>
  /**
   * Describes the program that has the lock: `PR is held by billing-7 on host-3 (pid 412) for 12 s`.
   * `undefined` when no program has it. With `wanted`, names only a program whose lock conflicts with that.
   * During a failover it waits until the answer is known.
   */
  whoHas(name: Name, wanted?: Pick<AcquireOptions, 'mode' | 'range'>): Promise<string | undefined>
  /**
   * Runs `body` under the lock, and resolves with its result. The lock is released when `body` has ended.
   * Rejects with the error of `body`, or with `LockLostError` when the lock was lost meanwhile. The loss also replaces an
   * `AbortError` of `body`.
   */
  request<Result>(name: Name, body: WriteLockBody<Result>): Promise<Result>
  /** The same, with options for a mode that writes. */
  request<Result>(
    name: Name,
    options: AcquireOptions & { readonly mode?: 'EX' | 'PW' | 'CW' },
    body: WriteLockBody<Result>,
  ): Promise<Result>
  /** The same, with any options. */
  request<Result>(name: Name, options: AcquireOptions, body: LockBody<Result>): Promise<Result>
  /**
   * Takes over an orphan of that name and mode (default `EX`): a lock with `persistent` whose session has
   * ended. Rejects with `OrphanNotFoundError`, or with `LockDeniedError` when all orphans of the name have
   * other modes. Waits while another adopter gives such an orphan back.
   */
  acquireOrphan(name: Name, options?: AcquireOrphanOptions): Promise<Lock>
  /**
   * Requests a lock with any flag, and returns at once. Outcomes are data. Deadlock detection attributes the
   * lock to the session, unless `owner` or `alone` says otherwise. Without a session the outcome is `lost`,
   * and the client opens a new one: see `cluster.ready()`. Throws only for a call that cannot be sent.
   */
  enqueue(options: EnqueueOptions): LockHandle
  /** Takes over an orphan with any flag, and returns at once, like `enqueue`. */
  adopt(options: AdoptOptions): LockHandle
  /**
   * Frees the orphans and tickets of this lockspace, but no marker of `runOnce`, and resolves with their count.
   * `node` selects those held by one member, by its numeric id in the status. Rejects with `CallRefusedError`. If the connection closes before
   * the answer, rejects with a `SessionClosedError` that has `isInDoubt`.
   */
  purge(options?: PurgeOptions): Promise<number>
  /** The same lockspace, with its defaults, and with an owner for all its locks. A call may still name another owner. */
  as(owner: string): Lockspace
}

/** The work under a lock. It should stop when `lock.signal` aborts. */
export type LockBody<Result> = (lock: Lock) => Result | PromiseLike<Result>

/** The work under a lock that has a fencing token. */
export interface WriteLockBody<Result> {
  (lock: WriteLock): Result | PromiseLike<Result>
  /** Every function has this. Naming it lets a `request` that takes a `LockBody` implement `Lockspace`. */
  readonly length?: number
}

/** Which orphans to free. Default: all. */
export interface PurgeOptions {
  /** The numeric id of a member, as `status` shows it. Only the orphans that this member holds are freed. */
  readonly node?: number
}

const INTERNALS = sharedSymbol('lockspace')

interface Internals {
  readonly context: LockspaceContext
  /** That of the lockspace's own copy of this package, so that all locks of a session are of one class. */
  readonly acquire: typeof acquire
  readonly Lockspace: typeof NamedLockspace
}

export class NamedLockspace implements Lockspace {
  static {
    Object.defineProperty(NamedLockspace.prototype, INTERNALS, {
      get(this: object): Internals | undefined {
        return #context in this
          ? { context: this.#context, acquire, Lockspace: NamedLockspace }
          : undefined
      },
    })
  }

  readonly name: string
  readonly #context: LockspaceContext
  #forRequests: LockspaceContext | undefined

  constructor(context: LockspaceContext) {
    this.name = textOfName(context.space)
    this.#context = context
  }

  /** True when locks of one name conflict in both: they are one lockspace of one connection, without a common owner. */
  static canConflict(one: Lockspace, other: Lockspace): boolean {
    const [a, b] = [one, other].map(NamedLockspace.contextOf)
    if (a === undefined || b === undefined) return one === other
    return (
      a.manager === b.manager &&
      a.space === b.space &&
      (a.owner === undefined || a.owner !== b.owner)
    )
  }

  /** `undefined` for an object that is of no copy of this package. */
  static internalsOf(space: Lockspace): Internals | undefined {
    return Object(space)[INTERNALS]
  }

  static contextOf(space: Lockspace): LockspaceContext | undefined {
    return NamedLockspace.internalsOf(space)?.context
  }

  /** For a recipe: the defaults limit its whole call, and so its inner calls must not have them. */
  static splitDefaults(space: Lockspace): readonly [Lockspace, LockspaceDefaults | undefined] {
    const context = NamedLockspace.contextOf(space)
    if (context?.defaults === undefined) return [space, undefined]
    // The lockspace may be of another copy of this package.
    const Own = (NamedLockspace.internalsOf(space) as Internals).Lockspace
    return [new Own({ ...context, defaults: undefined }), context.defaults]
  }

  acquire(name: Name, options: AcquireOptions = NO_OPTIONS): Promise<Lock> {
    return watchCall(() => acquire(this.#context, name, options))
  }

  tryAcquire(
    name: Name,
    options: Omit<AcquireOptions, 'noQueue'> = NO_OPTIONS,
  ): Promise<Lock | undefined> {
    return rejecting(() => {
      // The copy below would turn a wrong argument, such as `"PR"`, into an object.
      assertObject(options, 'a lock', 'mode: "PR"')
      if (Object(options).noQueue === false)
        throw new TypeError('noQueue: false needs `acquire`, because `tryAcquire` never queues')
      const once = Object.assign({}, lockOptions(options, OF_ACQUIRE), ONCE)
      return this.acquire(name, once).catch(unlessDenied)
    })
  }

  async whoHas(name: Name, wanted?: AcquireOptions): Promise<string | undefined> {
    const { mode = 'EX', range } = knownOptions(wanted ?? {}, OF_WHO_HAS, 'whoHas')
    const owner = wanted && this.#context.owner
    const { manager, space } = this.#context
    const resource = { space, name: nameOf(name) }
    return repeatInAnySession(manager.any, (session) =>
      whoHas({ session, resource, mode, range, owner }),
    )
  }

  request<Result>(
    name: Name,
    optionsOrBody: AcquireOptions | WriteLockBody<Result>,
    maybeBody?: WriteLockBody<Result>,
  ): Promise<Result> {
    const options = typeof optionsOrBody === 'function' ? NO_OPTIONS : optionsOrBody
    const body = (maybeBody ?? optionsOrBody) as AcquireOptions | LockBody<Result>
    if (typeof body !== 'function') {
      const why = 'request needs a function to run under the lock, as its last argument'
      return Promise.reject(new TypeError(why))
    }
    this.#forRequests ??= { ...this.#context, runsCallback: true }
    const context = this.#forRequests
    return watchCall(() => acquire(context, name, options).then((runUnder<Result>).bind(body)))
  }

  acquireOrphan(name: Name, options: AcquireOrphanOptions = NO_OPTIONS): Promise<Lock> {
    return acquire(this.#context, name, options, {})
  }

  enqueue(options: EnqueueOptions): LockHandle {
    return this.#enqueue('request', options)
  }

  adopt(options: AdoptOptions): LockHandle {
    return this.#enqueue('adopt', options)
  }

  #enqueue(kind: FirstCall['kind'], given: EnqueueOptions): LockHandle {
    const options = lockOptions(given, OF_ENQUEUE)
    const context = this.#context
    context.assertOpen?.()
    assertObject(options, '`enqueue`', 'name: "order/42", mode: "EX"')
    for (const name of NEEDS_ACQUIRE)
      if (Object(options)[name] !== undefined)
        throw new TypeError(`${name} needs \`acquire\` or \`request\`, not \`${CALLS[kind]}\``)
    if (options.notify === false && options.onBlocking !== undefined)
      throw new TypeError(`onBlocking does not go with notify: false in \`${CALLS[kind]}\``)
    assertCallback('onBlocking', options.onBlocking)
    assertCallback('onCompletion', options.onCompletion)
    const notify = options.onBlocking !== undefined
    const resource = { space: context.space, name: nameOf(options.name) }
    const lock = withCaller(newLock(context, resource, options))
    const call = firstCall(context, lock, options, { kind, notify, alone: false })
    if (context.manager.takeTurn('bound')) context.manager.machine.scheduler.admitted = call.call
    lock.enqueue(call, options)
    if (isTraced()) traceEnqueued(lock, options.mode)
    return lock
  }

  async purge(given: PurgeOptions = {}): Promise<number> {
    const options = knownOptions(given, OF_PURGE, 'purge')
    const { manager, space, assertOpen } = this.#context
    assertOpen?.()
    const session = await manager.next(undefined)
    // The lockspace may have failed to open in a new session.
    assertOpen?.()
    // An earlier unlock on a link may make an orphan.
    await manager.afterCalls({ space })
    const { count } = await session.ask({ ...options, kind: 'purge', space })
    return count
  }

  as(owner: string): Lockspace {
    return new NamedLockspace({ ...this.#context, owner })
  }
}

const NEEDS_ACQUIRE = ['maxHoldMs', 'signal', 'keep'] as const
const CALLS = { request: 'enqueue', adopt: 'adopt' } as const
const OF_WHO_HAS = optionNames('mode range')
const NO_OPTIONS = {}
const ONCE = { noQueue: true, [WITHOUT_HOLDER]: true }

function unlessDenied(error: unknown): undefined {
  if (!LockDeniedError.is(error)) throw error
}

/** Runs the body, which is `this`, and gives the lock back. Bound so, it takes half the memory of a closure. */
export function runUnder<Result>(this: LockBody<Result>, granted: Lock): Promise<Result> {
  return (runBody<Result>).call(beginTask([granted]), this, granted)
}

async function runBody<Result>(this: Task, body: LockBody<Result>, granted: Lock): Promise<Result> {
  await using lock = granted
  let result: Result
  try {
    result = await startBody(partsOf(lock), () => callIn(this, body, lock))
  } catch (error) {
    throw errorOfBody(error, [lock])
  } finally {
    endTask(this)
  }
  return resultUnlessLost(unlessGenerator(result), lock)
}
