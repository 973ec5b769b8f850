/**
 * A value in memory that a lock keeps coherent across programs.
 *
 *     const stock = lockedCache(lockspace, 'stock', { load, flush })
 *     await stock.write((items) => items.set('lamp', 3))
 *     await stock.read((items) => items.get('lamp'))
 *
 * This is a read-write lock whose callers get their locks from a `CacheKeeper`, instead of from the cluster.
 */
import { assertCallback, assertObject } from '../base/check-options.ts'
import { type Name, nameOf } from '../base/name.ts'
import { isWaitOptions, type WaitOptions } from '../base/waiting.ts'
import type { Lock } from '../lock/lock.ts'
import type { Lockspace } from '../lockspace/lockspace.ts'
import { CacheKeeper, type CacheStore } from './cache-keeper.ts'
import { readAndWrite } from './read-write-lock.ts'

/** A read or a write. It must not keep the value for later. */
export type CacheBody<Value, Result> = (
  value: Value,
  lock: Pick<Lock, 'signal' | 'token' | 'held' | 'assertHeld'>,
) => Result | PromiseLike<Result>

/** A cache of one value. Disposing of it calls `release`. */
export interface LockedCache<Value> extends AsyncDisposable {
  /** Runs `body` with the newest value, beside other reads. A hit costs no message. */
  read<Result>(body: CacheBody<Value, Result>): Promise<Result>
  /** The same, with limits for the wait. */
  read<Result>(options: WaitOptions, body: CacheBody<Value, Result>): Promise<Result>
  /**
   * Runs `body` alone, to change the value in place, and resolves when that is flushed. Rejects if `body` or the flush
   * fails, or the lock is lost. The cache then drops the value, and the next call loads what the store has.
   *
   * With `writeBack` it resolves before the flush, and the changes count even if `body` throws.
   */
  write<Result>(body: CacheBody<Value, Result>): Promise<Result>
  /** The same, with limits for the wait. */
  write<Result>(options: WaitOptions, body: CacheBody<Value, Result>): Promise<Result>
  /**
   * With `writeBack`, stores the changes now, and keeps the value. Rejects with the error of the store, or with
   * `LockLostError` if changes were lost since the last call. Otherwise it only waits for earlier calls.
   */
  flush(): Promise<void>
  /** Like `flush`, and then drops the value and unlocks. The next read or write loads it again. */
  release(): Promise<void>
}

const OPTIONS = ['load', 'flush', 'drop', 'writeBack']

/** Creates a cache, which takes nothing before its first call. Tasks share the value only if they share this object. */
export function lockedCache<Value>(
  lockspace: Lockspace,
  name: Name,
  store: CacheStore<Value>,
): LockedCache<Value> {
  nameOf(name)
  assertObject(store, 'a cache', 'load, flush')
  const isLiteral = Object.getPrototypeOf(store) === Object.prototype
  const unknown = Object.keys(store).find((key) => !OPTIONS.includes(key))
  if (isLiteral && unknown !== undefined)
    throw new TypeError(`a cache has no option \`${unknown}\`: it takes ${OPTIONS.join(', ')}`)
  assertCallback('load', store.load ?? null)
  assertCallback('flush', store.flush ?? null)
  assertCallback('drop', store.drop)
  if (typeof (store.writeBack ?? false) !== 'boolean')
    throw new TypeError('writeBack must be true or false')
  const keeper = new CacheKeeper(lockspace, name, store)
  const calls = readAndWrite<CacheBody<Value, unknown>>(lockspace, name, {
    whose: 'a cache',
    isOptions: isWaitOptions,
    source: keeper,
    bodyOf: (body) => (use) => keeper.run(use, body),
  })
  const release = (): Promise<void> => keeper.flush(true)
  const flush = (): Promise<void> => keeper.flush(false)
  return { ...calls, flush, release, [Symbol.asyncDispose]: release } as LockedCache<Value>
}
