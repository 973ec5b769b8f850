/**
 * A value in memory that a lock keeps coherent across programs.
 *
 *     const stock = lockedCache(lockspace, 'stock', { load, flush })
 *     await stock.write((items) => items.set('lamp', 3))
 *     await stock.read((items) => items.get('lamp'))
 *
 * This is a read-write lock whose callers get their locks from a `CacheKeeper`, instead of from the cluster.
 */
import { isDeepStrictEqual } from 'node:util'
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

/** A value that the types allow nobody to change, at any depth. Methods and classes with private members stay as they are. */
export type DeepReadonly<Value> =
  Value extends ReadonlyMap<infer Key, infer Item>
    ? ReadonlyMap<Key, DeepReadonly<Item>>
    : Value extends ReadonlySet<infer Item>
      ? ReadonlySet<DeepReadonly<Item>>
      : Pick<Value, keyof Value> extends Value & object
        ? unknown extends Value
          ? Value
          : { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> }
        : Value

/** A cache of one value. Disposing of it calls `release`. */
export interface LockedCache<Value> extends AsyncDisposable {
  /** Runs `body` with the newest value, beside other reads. A hit costs no message. */
  read<Result>(body: CacheBody<DeepReadonly<Value>, Result>): Promise<Result>
  /** The same, with limits for the wait. */
  read<Result>(options: WaitOptions, body: CacheBody<DeepReadonly<Value>, Result>): Promise<Result>
  /**
   * Runs `body` alone, to change the value in place, and resolves when that is flushed. Rejects if `body` or the flush
   * fails, or the lock is lost. The cache then drops the value, and the next call loads what the store has.
   * A result that looks like a new value is a `TypeError`, because it would not be stored.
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

/** A keeper stays alive by its lock. Without one it has nothing to give up, so a weak reference is enough. */
const unreachable = new FinalizationRegistry<WeakRef<Pick<CacheKeeper<unknown>, 'abandon'>>>(
  (keeper) => keeper.deref()?.abandon(),
)

/**
 * Creates a cache, which takes nothing before its first call. Tasks share the value only if they share this object.
 * A cache that is garbage collected flushes and unlocks.
 */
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
  // Each method and each waiting call refers to this object, and the keeper does not.
  const cache = { keeper: new CacheKeeper<Value>(lockspace, name), store }
  unreachable.register(cache, new WeakRef(cache.keeper))
  const calls = readAndWrite<CacheBody<Value, unknown>>(lockspace, name, {
    whose: 'a cache',
    isOptions: isWaitOptions,
    source: { acquire: (_name, options = {}) => cache.keeper.acquire(cache.store, options) },
    bodyOf: (body) => (use) =>
      cache.keeper.run(cache.store, use, use.mode === 'EX' ? inPlace(body) : body),
  })
  const release = (): Promise<void> => cache.keeper.flush(true)
  const flush = (): Promise<void> => cache.keeper.flush(false)
  return { ...calls, flush, release, [Symbol.asyncDispose]: release } as LockedCache<Value>
}

const NOT_IN_PLACE =
  'a write has returned a new value, which the cache does not store: change the given value in place. A result of another meaning needs another shape, such as { result }'

/** Invariant: a write does not resolve with a value other than the one that is stored. */
function inPlace<Value>(body: CacheBody<Value, unknown>): CacheBody<Value, unknown> {
  return async (value, lock) => {
    const result = await body(value, lock)
    if (replaces(result, value ?? {})) throw new TypeError(NOT_IN_PLACE)
    return result
  }
}

/** True for an object with the value's shape and another content. A plain object shows its shape only by its keys. */
function replaces(result: unknown, value: object): boolean {
  if (typeof result !== 'object' || result === null || result === value) return false
  const [ours, theirs] = [value, result].map((one) => Object.prototype.toString.call(one))
  if (ours !== theirs || isDeepStrictEqual(result, value)) return false
  if (ours !== '[object Object]') return true
  const keys = Object.keys(result)
  if (keys.length === 0 || keys.some((key) => Object.hasOwn(value, key))) return true
  return (
    Object.keys(value).length === 0 &&
    Object.getPrototypeOf(value) === Object.getPrototypeOf(result)
  )
}
