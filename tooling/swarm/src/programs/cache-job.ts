/**
 * Programs share caches over a store that is slow, and sometimes fails. Half of the caches have `writeBack`.
 *
 * For the checker, a value in memory is a lock: EX while it is dirty, and otherwise PR. So a grant before a flush or
 * a drop is a conflict, and so is a `close` that ends the session under a dirty value.
 */
import type { Cluster, LockMode } from '@holdfast/client'
import { type CacheStore, type LockedCache, lockedCache } from '@holdfast/client/recipes'
import { DefaultMap } from '../base/default-map.ts'
import { Violation } from '../checkers/checker.ts'
import { ABORT_REASON, drawHoldMs, drawLimit, type Job, type JobContext } from './jobs.ts'
import type { Entry, Held, ProgramChecker } from './program-checker.ts'
import { delay } from './virtual-system.ts'

interface Stored {
  version: string
  /** Each load fences off the flushes of all earlier ones. */
  loads: number
  readonly flushed: Set<string>
}

interface Value {
  version: string
  isDirty: boolean
  readonly load: number
  readonly signal: AbortSignal
  readonly writeBack: boolean
  /** Stays true after a flush that has failed. */
  isFlushBegun?: boolean
  entry?: Entry
}

const stores = new WeakMap<ProgramChecker, DefaultMap<string, Stored>>()
const caches = new WeakMap<Cluster, Map<string, LockedCache<Value>>>()

function check(isTrue: boolean, { process }: JobContext, what: string): void {
  if (isTrue) return
  // The cache would catch an error of its store.
  queueMicrotask(() => {
    throw new Violation('programs', `the cache of ${process.program} ${what}`)
  })
}

function storeOf(context: JobContext, stored: Stored): CacheStore<Value> {
  const { checker, random } = context
  const writeBack = random.chance(1, 2)
  let failures = 0
  const access = async (): Promise<void> => {
    await delay(drawHoldMs(random) / 10)
    failures = failures < 3 && random.chance(1, 5) ? failures + 1 : 0
    if (failures > 0) throw ABORT_REASON
  }
  return {
    writeBack,
    async load({ signal }) {
      stored.loads += 1
      const value = {
        version: stored.version,
        isDirty: false,
        load: stored.loads,
        signal,
        writeBack,
      }
      await access()
      return value
    },
    async flush(value, { token }) {
      check(token !== undefined && token === value.entry?.lock.token, context, 'has a wrong token')
      value.isFlushBegun = true
      await access()
      if (value.load !== stored.loads) throw ABORT_REASON
      stored.version = value.version
      stored.flushed.add(value.version)
      Object.assign(value, { isDirty: false, isFlushBegun: false })
    },
    drop({ isDirty, isFlushBegun = false, signal, entry }, lost) {
      const mayDrop = signal.aborted || (!writeBack && isFlushBegun)
      check(!isDirty || mayDrop, context, 'dropped changes under a held lock')
      // Otherwise the write must reject, which its job checks.
      if (writeBack) check(!isDirty || lost !== undefined, context, 'lost changes in silence')
      if (entry) checker.leave(entry)
    },
  }
}

function enter({ checker, process }: JobContext, key: string, value: Value, use: Use): Entry {
  const lock = {
    signal: value.signal,
    token: use.token,
    get mode(): LockMode {
      return value.isDirty ? 'EX' : 'PR'
    },
    get held(): boolean {
      return use.held
    },
  }
  const entry = {
    process,
    key,
    lock,
    get isOfCallback(): boolean {
      return value.isDirty
    },
  }
  checker.enter(entry)
  return entry
}

type Use = Pick<Held, 'token' | 'held'>

export const cacheUser: Job = async (context) => {
  const { cluster, checker, process, random } = context
  const name = random.pick(['a', 'b'])
  const all =
    stores.get(checker) ??
    new DefaultMap((): Stored => ({ version: '', loads: 0, flushed: new Set() }))
  const own = caches.get(cluster) ?? new Map<string, LockedCache<Value>>()
  const cache =
    own.get(name) ?? lockedCache(cluster.lockspace('caches'), name, storeOf(context, all.of(name)))
  stores.set(checker, all)
  caches.set(cluster, own.set(name, cache))
  const way = random.pick(['read', 'read', 'write'] as const)
  const { noQueue, ...limits } = drawLimit(random)
  const promised = await cache[way](limits, async (value, use) => {
    const isFresh = value.isDirty ? value.writeBack : value.version === all.of(name).version
    check(use.held && isFresh, context, `is stale: it has ${value.version}`)
    if (way === 'write')
      Object.assign(value, { version: checker.newOwner(process.program), isDirty: true })
    if (value.entry) checker.granted(value.entry)
    value.entry ??= enter(context, `caches/${name}`, value, use)
    await delay(drawHoldMs(random) / 10)
    return way === 'write' && !value.writeBack ? value.version : undefined
  })
  if (promised) check(all.of(name).flushed.has(promised), context, 'confirmed an unstored write')
  if (noQueue) await cache[random.pick(['flush', 'release'] as const)]()
}
