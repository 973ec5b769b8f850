/**
 * Programs share caches over a store that is slow, and sometimes fails. Half of the caches have `writeBack`.
 * The store checks the tokens that it gets, and nothing else. A flush that has not succeeded may land at any later time.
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

interface Flush {
  readonly version: string
  readonly token: bigint
}

interface Stored {
  version: string
  token: bigint
  /** The flushes that are under way, or have failed. */
  readonly late: Set<Flush>
  readonly flushed: Set<string>
}

interface Value {
  version: string
  isDirty: boolean
  /** That of the last write. */
  token?: bigint | undefined
  readonly signal: AbortSignal
  readonly writeBack: boolean
  /** Stays true after a flush that has failed. */
  isFlushBegun?: boolean
  entry?: Entry
}

const stores = new WeakMap<ProgramChecker, DefaultMap<string, Stored>>()
/** A cache that the garbage collector finds unlocks at a random time. So each lives as long as its world. */
const caches = new WeakMap<ProgramChecker, DefaultMap<Cluster, Map<string, LockedCache<Value>>>>()

function check(isTrue: boolean, { process }: JobContext, what: string): void {
  if (isTrue) return
  // The cache would catch an error of its store.
  queueMicrotask(() => {
    throw new Violation('programs', `the cache of ${process.program} ${what}`)
  })
}

function accepts(stored: Stored, token: bigint): boolean {
  if (token > stored.token) stored.token = token
  return token === stored.token
}

function land(stored: Stored, flush: Flush): boolean {
  stored.late.delete(flush)
  if (!accepts(stored, flush.token)) return false
  stored.version = flush.version
  stored.flushed.add(flush.version)
  return true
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
    async load({ signal, token }) {
      await access()
      if (token !== undefined && !accepts(stored, token)) throw ABORT_REASON
      const value = { version: stored.version, isDirty: false, signal, writeBack }
      await delay(drawHoldMs(random) / 10)
      return value
    },
    async flush(value, { token }) {
      check(value.token !== undefined && token >= value.token, context, 'has a wrong token')
      const flush = { version: value.version, token }
      value.isFlushBegun = true
      stored.late.add(flush)
      await access()
      if (!land(stored, flush)) throw ABORT_REASON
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
    new DefaultMap((): Stored => ({ version: '', token: 0n, late: new Set(), flushed: new Set() }))
  const ofWorld = caches.get(checker) ?? new DefaultMap(() => new Map<string, LockedCache<Value>>())
  const own = ofWorld.of(cluster)
  const cache =
    own.get(name) ?? lockedCache(cluster.lockspace('caches'), name, storeOf(context, all.of(name)))
  stores.set(checker, all)
  caches.set(checker, ofWorld)
  own.set(name, cache)
  const way = random.pick(['read', 'read', 'write'] as const)
  const { noQueue, ...limits } = drawLimit(random)
  const body = async (value: Value, use: Use): Promise<string | undefined> => {
    for (const flush of all.of(name).late) if (random.chance(1, 3)) land(all.of(name), flush)
    const isFresh = value.isDirty ? value.writeBack : value.version === all.of(name).version
    check(use.held && isFresh, context, `is stale: it has ${value.version}`)
    if (way === 'write')
      Object.assign(value, {
        version: checker.newOwner(process.program),
        isDirty: true,
        token: use.token,
      })
    if (value.entry) checker.granted(value.entry)
    value.entry ??= enter(context, `caches/${name}`, value, use)
    await delay(drawHoldMs(random) / 10)
    return way === 'write' && !value.writeBack ? value.version : undefined
  }
  // A read notes its entry in the value, too.
  const promised = await (cache[way] as LockedCache<Value>['write'])(limits, body)
  if (promised) check(all.of(name).flushed.has(promised), context, 'confirmed an unstored write')
  if (noQueue) await cache[random.pick(['flush', 'release'] as const)]()
}
