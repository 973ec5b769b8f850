/**
 * Keeps the lock and the value of a `lockedCache`, and lends them to the tasks of its program.
 *
 *     nothing ──read: load──► PR ──another program writes, or this one: drop──► nothing
 *     nothing ──write: load─► EX ──another program writes: flush, drop────────► nothing
 *                             EX ──another program reads: flush───────────────► PR
 *
 * A read may have to load under EX first, to fence off a late flush (`cache-lock.ts`).
 * Only with `writeBack` do those flushes have work. Otherwise each write flushes in its turn, or drops the value.
 *
 * Invariant: each step runs with exclusive access to the local queue. So `load`, `flush` and `drop` overlap neither
 * each other nor a read or a write. A notice takes its place in that queue, so nobody starves.
 */
import { isCompatible } from '@holdfast/lock-engine/internal'
import type { LockMode } from '@holdfast/session/internal'
import { delay } from '@holdfast/transport/timers'
import { ContextAbortController } from '../base/callbacks.ts'
import { withoutStack } from '../base/caller-stack.ts'
import { copyOfLoss, LockLostError, LockTimeoutError, LockUnlockedError } from '../base/errors.ts'
import { type Name, resourceOf } from '../base/name.ts'
import {
  abortWith,
  deadline,
  eitherSignal,
  offAbort,
  onAbort,
  TIME_IS_UP,
  withTimeout,
} from '../base/waiting.ts'
import { type LockspaceDefaults, withDefaults } from '../lock/defaults.ts'
import { GrantedLock, type Lock } from '../lock/lock.ts'
import type { LockRecord } from '../lock/lock-record.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import type { Drain } from '../manager/drain.ts'
import { beginTask, enclosingTasks, endTask, type Task } from '../session/running-tasks.ts'
import { acquireForLoad, FENCED, isFenced, takeNewToken, unlock } from './cache-lock.ts'
import { flushAtSignal } from './flush-at-signal.ts'
import { type Access, LocalQueue } from './local-queue.ts'
import { runInsideRecipe, waitUnlessSelfBlocked } from './nested-calls.ts'
import { waitVisibly } from './visible-wait.ts'

/** The lock of a cache, as `load` and `flush` see it. */
export interface CacheGrant<Token = bigint> {
  /**
   * The fencing token. The store must record it, also in a load, and refuse a lower one. Several flushes may have the
   * same. A load for a read has one only if an earlier flush may still be under way.
   */
  readonly token: Token
  /** Aborts when the lock is lost, and before its unlock. A `close` does not abort it. */
  readonly signal: AbortSignal
}

/** How a cache reaches its store. These functions overlap neither each other nor a read or a write. */
export interface CacheStore<Value> {
  /** Reads the value, which is an object that writes change in place. Its error goes to the call that needs the value. */
  load(grant: CacheGrant<bigint | undefined>): Value | PromiseLike<Value>
  /** Stores the changes. Its error goes to the write. With `writeBack` the cache keeps its lock, and tries again. */
  flush(value: Value, grant: CacheGrant): unknown
  /** Runs when the cache forgets a value. With `writeBack`, `lost` is given if changes of it were not flushed. */
  drop?(value: Value, lost: LockLostError | undefined): unknown
  /**
   * Lets a write resolve before its flush, which waits until another program wants the lock or this one stops.
   * Until then a kill or a lost lock loses the changes. Default false.
   */
  readonly writeBack?: boolean
}

/** One grant of the lock, and the value that was loaded under it. */
interface Entry<Value> {
  readonly lock: Lock
  readonly record: LockRecord
  /** Aborts at the loss of the lock. */
  readonly signal: AbortSignal
  /** For `load` and `flush`, whose work may go on after a timeout. It also aborts before the unlock. */
  readonly hold: AbortController
  readonly value: Value
  /** Present while a flush or a `drop` is due. A store may refer to its cache, which must not stay reachable by that. */
  store: CacheStore<Value> | undefined
  /** The token of a flush that has failed, and may still land. The store has not seen a higher one since. */
  tokenInDoubt?: bigint | undefined
  /** With `writeBack`, present while the value is dirty. */
  onClean?: (() => void) | undefined
  isStopping?: true
}

const RETRY_MS = { first: 50, most: 2_000 }
/** A program that stops gives up after so many failed flushes, which take about 5 s. */
const ATTEMPTS_AT_STOP = 8
/** A load for a read that takes longer may itself be in a deadlock. */
const LOAD_MS_MAX = 30_000

export class CacheKeeper<Value> {
  readonly #lockspace: Lockspace
  readonly #defaults: LockspaceDefaults | undefined
  readonly #name: Name
  readonly #queue = new LocalQueue(() => this.#readerAccess())
  #entry: Entry<Value> | undefined
  #bodies = 0
  /** Makes `close` wait for a dirty value. */
  #dirtyTask: Task | undefined
  /** The loss of changes that no `flush` has rejected with yet. */
  #unreported: LockLostError | undefined

  constructor(lockspace: Lockspace, name: Name) {
    ;[this.#lockspace, this.#defaults] = NamedLockspace.splitDefaults(lockspace)
    this.#name = name
  }

  /** Like that of a lockspace, for PR and EX. The unlock of the result ends only this use. */
  async acquire(store: CacheStore<Value>, given: AcquireOptions): Promise<Lock> {
    const options = withDefaults(given, this.#defaults, ['timeoutMs'])
    const { mode = 'EX', signal, anyOrder } = options
    const wanted = mode === 'PR' ? 'shared' : 'exclusive'
    const timeLeft = deadline(options)
    signal?.throwIfAborted()
    const access = this.#queue.tryEnter(wanted, anyOrder) ?? (await this.#wait(wanted, options))
    try {
      if (access === 'exclusive' && !this.#has(mode))
        await this.#fill(store, { ...options, ...timeLeft() })
      // Invariant: a flush that is in doubt has a lower token than any flush of newer changes.
      const { lock, tokenInDoubt } = this.#entry as Entry<Value>
      if (mode === 'EX' && tokenInDoubt === lock.token) await takeNewToken(lock, timeLeft())
    } catch (error) {
      this.#queue.leave()
      throw error
    }
    if (access !== wanted) this.#queue.share()
    return new Use((this.#entry as Entry<Value>).record, mode, () => this.#queue.leave())
  }

  /** Runs the function of a read or a write, within its use. */
  async run<Result>(
    store: CacheStore<Value>,
    use: Lock,
    body: (value: Value, lock: Lock) => Result,
  ): Promise<Result> {
    const entry = this.#entry as Entry<Value>
    if (use.mode === 'EX') entry.store = store
    if (use.mode === 'EX' && !store.writeBack) return await this.#writeThrough(entry, use, body)
    if (use.mode === 'EX')
      entry.onClean ??= flushAtSignal(() => {
        entry.isStopping = true
        this.#giveWayInTurn(entry.record)
      })
    this.#countBodies(1)
    try {
      return await body(entry.value, use)
    } finally {
      this.#countBodies(-1)
    }
  }

  /** After a failure only the store knows the value. */
  async #writeThrough<Result>(
    entry: Entry<Value>,
    use: Lock,
    body: (value: Value, lock: Lock) => Result,
  ): Promise<Result> {
    try {
      const result = await body(entry.value, use)
      await this.#save(entry)
      return result
    } catch (error) {
      await this.#drop(entry)
      throw error
    }
  }

  /** Flushes once, and rejects unless all changes since the last call are stored. */
  async flush(releases: boolean): Promise<void> {
    const wanted = {
      lockspace: this.#lockspace,
      names: [this.#name],
      count: 1,
      mode: 'EX',
    } as const
    await waitUnlessSelfBlocked(wanted, {}, (limit) => this.#wait('exclusive', limit))
    const entry = this.#entry
    try {
      if (entry) await this.#flush(entry)
      if (entry && (releases || entry.record.lostError())) await this.#drop(entry)
    } finally {
      this.#queue.leave()
    }
    const lost = this.#unreported
    this.#unreported = undefined
    if (lost) throw lost
    if (releases) await entry?.lock[Symbol.asyncDispose]()
  }

  /** Flushes and unlocks in the background, for a cache that nobody can call any more. */
  abandon(): void {
    if (this.#entry) this.#giveWayInTurn(this.#entry.record)
  }

  get #drain(): Drain | undefined {
    return NamedLockspace.contextOf(this.#lockspace)?.manager.drain
  }

  #has(mode: LockMode): boolean {
    const record = this.#entry?.record
    return record !== undefined && !record.lostError() && (mode === 'PR' || record.mode === 'EX')
  }

  /** As for any kept lock, a program must have read its notices lately, and its lease must be valid. */
  #readerAccess(): Access | undefined {
    const home = this.#has('PR') ? this.#entry?.record.home : undefined
    if (home && !home.untilPongsRead() && home.mayReuseKeptLock()) return 'shared'
    return this.#has('PR') ? undefined : 'exclusive'
  }

  async #wait(wanted: Access, options: AcquireOptions): Promise<Access> {
    const { mode = 'EX', signal } = options
    let isLate = false
    const busy = (): Error => {
      isLate = true
      const resource = resourceOf({ space: this.#lockspace.name, name: this.#name })
      return new LockTimeoutError({ resource, mode }, 'this program is using the cache', 'busy')
    }
    // Once the lock is lost, nothing else notices that a call waits for its own caller.
    const entry = this.#entry
    const isOwn = ({ locks }: Task): boolean => locks.some(({ handle }) => handle === entry?.record)
    const end = entry && enclosingTasks().some(isOwn) ? eitherSignal(signal, entry.signal) : signal
    try {
      const limits = { ...options, ...(end && { signal: end }) }
      return await withTimeout(limits, busy, (ending) => this.#enter(wanted, options, ending))
    } catch (error) {
      // An earlier call waits for the cluster, and a request finds out why.
      if (isLate && !this.#has('PR'))
        (await this.#lockspace.acquire(this.#name, { ...options, timeoutMs: TIME_IS_UP })).release()
      throw error
    }
  }

  /** Only a call inside a callback can be on a cycle. */
  #enter(wanted: Access, options: AcquireOptions, signal: AbortSignal): Promise<Access> {
    const enter = this.#queue.enter.bind(this.#queue, wanted)
    const detects = NamedLockspace.contextOf(this.#lockspace)?.manager.tasks.usesContext
    if (!detects || options.noDeadlockWait || enclosingTasks().length === 0) return enter(signal)
    return waitVisibly(enter, signal, (over, waitedMs) => {
      // EX waits for this program's own lock. Behind a load for a read, it would evict the readers of other programs.
      const isBehindLoad = wanted === 'shared' && !this.#entry && waitedMs < LOAD_MS_MAX
      return this.#lockspace.acquire(this.#name, { mode: isBehindLoad ? 'PR' : 'EX', signal: over })
    })
  }

  /** A reader that wants to write starts anew: two conversions to EX would deadlock. */
  async #fill(store: CacheStore<Value>, options: AcquireOptions): Promise<void> {
    if (this.#entry) await this.#drop(this.#entry)
    const lock = await acquireForLoad(this.#lockspace, this.#name, options)
    const record = lock.handle as LockRecord
    const signal = this.#watch(lock, record)
    const hold = abortWith(new AbortController(), signal)
    try {
      const grant = { token: lock.token, signal: hold.signal }
      const value = await this.#runStep(record, () => store.load(grant))
      if (value !== undefined && Object(value) !== value) throw new TypeError(NO_OBJECT)
      this.#entry = { lock, record, signal, hold, value, store: ifItDrops(store) }
    } catch (error) {
      hold.abort(unlocked(record))
      unlock(lock)
      throw error
    }
    // The read need not wait for the node, and `#watch` hears of a loss.
    if (options.mode === 'PR' && lock.mode === 'EX')
      lock.convert('PR', FENCED).catch(() => undefined)
  }

  /** Gives the lock up when that is due. Returns a signal that aborts at its loss. */
  #watch(lock: Lock, record: LockRecord): AbortSignal {
    const drain = this.#drain
    const lost = new AbortController()
    const giveUp = (): void => this.#giveWayInTurn(record)
    record.onEnd(() => {
      offAbort(drain?.signal, giveUp)
      if (!record.lostError()) return
      lost.abort(record.lostError())
      // The session is in the middle of a step.
      void Promise.resolve().then(giveUp)
    })
    lock.onBlocking((wanted) => this.#giveWayInTurn(record, wanted))
    // A value that is not fenced serves only the calls that were made before its load.
    if (drain?.hasBegun || !isFenced(lock)) giveUp()
    else if (!record.lostError()) onAbort(drain?.signal, giveUp)
    return lost.signal
  }

  /** A step is running work for `close`. It has the cache to itself, so a call of the cache in it is a deadlock. */
  #runStep<Result>(record: LockRecord, step: () => Result | PromiseLike<Result>): Promise<Result> {
    return runInsideRecipe(this.#lockspace, [new Use(record, 'EX', undefined)], step)
  }

  #giveWayInTurn(record: LockRecord, wanted: LockMode = 'EX'): void {
    void this.#queue.enter('exclusive').then(async () => {
      if (this.#entry?.record === record) await this.#giveWay(this.#entry, wanted)
      this.#queue.leave()
    })
  }

  /** Never rejects. Invariant: while the lock is held, it is not given up with a dirty value, unless the program stops. */
  async #giveWay(entry: Entry<Value>, wanted: LockMode): Promise<void> {
    const { lock, record } = entry
    for (let attempt = 1; ; attempt += 1) {
      await this.#flush(entry).catch(record.home.host.onCallbackError)
      if (!entry.onClean || record.lostError()) break
      if (attempt >= ATTEMPTS_AT_STOP && (entry.isStopping || this.#drain?.hasBegun)) break
      await delay(Math.min(RETRY_MS.first * 2 ** (attempt - 1), RETRY_MS.most))
    }
    if (entry.onClean || entry.tokenInDoubt || !isCompatible('PR', wanted)) await this.#drop(entry)
    else if (lock.mode === 'EX') await lock.convert('PR', FENCED).catch(() => this.#drop(entry))
  }

  /** Rejects if the lock is lost, because the next holder may have loaded before the flush has ended. */
  async #save(entry: Entry<Value>): Promise<void> {
    const { record, value, hold } = entry
    const grant = { token: record.token as bigint, signal: hold.signal }
    // An earlier flush with this token may still land, whatever becomes of this one.
    const stillInDoubt = entry.tokenInDoubt === grant.token ? grant.token : undefined
    entry.tokenInDoubt = grant.token
    await this.#runStep(record, () => (entry.store as CacheStore<Value>).flush(value, grant))
    entry.tokenInDoubt = stillInDoubt
    await record.home.untilPongsRead()
    record.assertHeld()
    entry.store = ifItDrops(entry.store)
  }

  /** Saves a dirty value. It stays dirty if the lock is lost. */
  async #flush(entry: Entry<Value>): Promise<void> {
    const { record } = entry
    if (!entry.onClean || record.lostError()) return
    try {
      await this.#save(entry)
      this.#markClean(entry)
    } catch (error) {
      if (!record.lostError()) throw error
    }
  }

  async #drop(entry: Entry<Value>): Promise<void> {
    const { lock, record, value } = entry
    const { onCallbackError } = record.home.host
    const lost = entry.onClean && lossOfChanges(record)
    this.#entry = undefined
    this.#unreported ??= lost
    if (lost) onCallbackError(lost)
    // A stop signal may end the process below, so let the warning be printed.
    if (lost) await delay(0)
    try {
      await entry.store?.drop?.(value, lost)
    } catch (error) {
      onCallbackError(error)
    }
    entry.hold.abort(unlocked(record))
    unlock(lock, entry.tokenInDoubt ? { invalidate: true } : FENCED)
    this.#markClean(entry)
  }

  #markClean(entry: Entry<Value>): void {
    const { onClean } = entry
    entry.onClean = undefined
    this.#countBodies(0)
    onClean?.()
  }

  /** A body is a task itself. It may await `close`, which then must not wait for the flush behind that body. */
  #countBodies(change: number): void {
    this.#bodies += change
    if (this.#dirtyTask) endTask(this.#dirtyTask)
    const entry = this.#entry
    this.#dirtyTask = entry?.onClean && this.#bodies === 0 ? beginTask([entry.lock]) : undefined
  }
}

const NO_OBJECT = '`load` must return an object that writes can change, such as { count: 0 }'

function ifItDrops<Value>(store: CacheStore<Value> | undefined): CacheStore<Value> | undefined {
  return store?.drop ? store : undefined
}

function unlocked(record: LockRecord): Error {
  return withoutStack(() => new LockUnlockedError(record.subject()))
}

function lossOfChanges(record: LockRecord): LockLostError {
  const end = { reason: 'asked', detail: 'the program stops, and `flush` keeps failing' } as const
  const lost = record.lostError() ?? new LockLostError(record.subject(), record.token, end)
  const message = `${lost.message}; the cache's changes since its last flush may be lost`
  return copyOfLoss(lost, { message, cause: lost })
}

/** One task's share of the lock of a cache. */
class Use extends GrantedLock {
  readonly #mode: LockMode
  #onEnd: (() => void) | undefined
  #controller: AbortController | undefined
  #follow: (() => void) | undefined

  constructor(record: LockRecord, mode: LockMode, onEnd: (() => void) | undefined) {
    super(record)
    this.#mode = mode
    this.#onEnd = onEnd
  }

  override get mode(): LockMode {
    return this.#mode
  }

  /** Aborts at the end of this use, because another program may read next without any unlock. */
  override get signal(): AbortSignal {
    const { signal } = this.handle
    if (this.#controller === undefined) {
      const controller = new ContextAbortController()
      this.#controller = controller
      this.#follow = () => controller.abort(signal.reason ?? unlocked(this.handle as LockRecord))
      if (signal.aborted || this.#onEnd === undefined) this.#follow()
      else onAbort(signal, this.#follow)
    }
    return this.#controller.signal
  }

  override convert(): Promise<void> {
    return Promise.reject(new TypeError('a cache converts its lock itself'))
  }

  override unlock(): Promise<void> {
    const onEnd = this.#onEnd
    this.#onEnd = undefined
    if (this.#follow) offAbort(this.handle.signal, this.#follow)
    this.#follow?.()
    onEnd?.()
    return Promise.resolve()
  }
}
