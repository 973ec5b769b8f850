import { setTimeout as delay } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { Cluster } from '../../src/index.ts'
import { type CacheStore, type LockedCache, lockedCache } from '../../src/recipes/index.ts'
import { type TestCluster, testCluster } from '../../src/testing/index.ts'
import { createEngineNode } from '../support/engine-node.ts'
import { turn } from '../support/setting.ts'

interface Counter {
  count: number
}

let cluster: TestCluster
let other: Cluster
let stored: number
let steps: string[]
let errors: unknown[]

beforeEach(async () => {
  stored = 0
  steps = []
  errors = []
  cluster = await testCluster({ onCallbackError: (error) => errors.push(error) })
  other = await cluster.connect()
})
afterEach(() => cluster.close({ drainMs: 0 }))

function cacheOf(program: Cluster, changes?: Partial<CacheStore<Counter>>): LockedCache<Counter> {
  const note = (step: string): void => void steps.push(program === other ? `other ${step}` : step)
  return lockedCache(program.lockspace('s'), 'counter', {
    load() {
      note('load')
      return { count: stored }
    },
    async flush({ count }, { signal }) {
      await delay(2, undefined, { signal })
      note('flush')
      stored = count
    },
    drop: (_value, lost) => note(lost ? 'drop changes' : 'drop'),
    ...changes,
  })
}

const writeBack = true
const get = ({ count }: Counter): number => count
const add = (counter: Counter): number => ++counter.count
const never = (): Promise<never> => new Promise(() => undefined)

test('a write resolves when it is stored, so a lost lock costs nothing', async () => {
  const cache = cacheOf(cluster)
  expect([await cache.write(add), stored]).toEqual([1, 1])
  await cluster.makeLost('s', 'counter')
  expect(await cacheOf(other).read(get)).toBe(1)
  await cache.flush()
  expect(errors).toEqual([])
})

test.each(['flush', 'body'])('nobody sees a write whose %s has failed', async (which) => {
  const failure = new Error('failed')
  const fail = (): Promise<never> => Promise.reject(failure)
  const cache = cacheOf(cluster, which === 'flush' ? { flush: fail } : {})
  const writing = cache.write((counter) => add(counter) && which === 'body' && fail())
  const reading = cache.read(get)
  await expect(writing).rejects.toBe(failure)
  expect([await reading, steps, errors]).toEqual([0, ['load', 'drop', 'load'], []])
})

test.each(['flush', 'body'])('a write rejects if the lock is lost in its %s', async (which) => {
  const lose = () => cluster.makeLost('s', 'counter')
  const cache = cacheOf(cluster, which === 'flush' ? { flush: lose } : {})
  const writing = cache.write((counter) => add(counter) && which === 'body' && lose())
  await expect(writing).rejects.toMatchObject({ code: 'lock-lost' })
  expect([await cache.read(get), steps]).toEqual([0, ['load', 'drop', 'load']])
})

test.each([false, true])('hits cost no message (writeBack: %s)', async (writeBack) => {
  const node = createEngineNode()
  const program = await node.connect()
  const cache = cacheOf(program, { writeBack })
  const slowly = (body: typeof get) => (counter: Counter) => turn().then(() => body(counter))
  await cache.write(add)
  const before = node.messages
  const calls = Array.from({ length: 200 }, (_, at) =>
    at % 4 === 0 ? cache.write(slowly(add)) : cache.read(slowly(get)),
  )
  expect((await Promise.all(calls)).at(-1)).toBe(51)
  await cache.flush()
  const flushes = Array(writeBack ? 1 : 51).fill('flush')
  expect([node.messages - before, stored, steps]).toEqual([0, 51, ['load', ...flushes]])
  await cache.release()
  expect(node.lockCount).toBe(0)
  await program.close()
})

test('a writer flushes for a reader and keeps its value, and drops it for a writer', async () => {
  const [mine, theirs] = [cacheOf(cluster, { writeBack }), cacheOf(other, { writeBack })]
  await mine.write(add)
  expect(await Promise.all([theirs.read(get), theirs.read(get)])).toEqual([1, 1])
  expect(await mine.read(get)).toBe(1)
  expect(steps.splice(0)).toEqual(['load', 'flush', 'other load'])
  await theirs.write(add)
  expect(steps).toEqual(['other drop', 'drop', 'other load'])
  expect(await mine.read(get)).toBe(2)
})

test.each([false, true])(
  'busy programs lose no write, and starve nobody (writeBack: %s)',
  async (writeBack) => {
    const caches = [cacheOf(cluster, { writeBack }), cacheOf(other, { writeBack })]
    const counts = [0, 0]
    const loops = [0, 0, 1, 1].map(async (at) => {
      while (Math.min(...counts) === 0 || steps.length < 20) {
        await caches[at]?.write(add)
        counts[at] = (counts[at] ?? 0) + 1
        if ((counts[at] ?? 0) % 100 === 0) await turn()
      }
    })
    await Promise.all(loops)
    expect(await caches[0]?.read(get)).toBe((counts[0] ?? 0) + (counts[1] ?? 0))
  },
)

test('a call that does not wait makes an idle cache give way', async () => {
  const cache = cacheOf(cluster)
  await cache.write(add)
  await cacheOf(await cluster.connect(), { drop: () => undefined }).read(get)
  await expect.poll(() => other.lockspace('s').tryAcquire('counter')).toBeDefined()
})

test('with writeBack, a failed flush keeps the lock, and is tried again', async () => {
  const full = new Error('disk full')
  const flush = vi.fn(({ count }: Counter) => {
    if (flush.mock.calls.length < 4) throw full
    stored = count
  })
  const cache = cacheOf(cluster, { flush, writeBack })
  const token = await cache.write((counter, lock) => add(counter) && lock.token)
  await expect(cache.flush()).rejects.toBe(full)
  expect(await cacheOf(other).read(get)).toBe(1)
  expect(errors).toEqual([full, full])
  expect(flush).toHaveBeenLastCalledWith({ count: 1 }, expect.objectContaining({ token }))
})

test('behind a flush that hangs, calls time out here and elsewhere', async () => {
  const flush: CacheStore<Counter>['flush'] = (_, { signal }) => delay(60_000, 0, { signal })
  const cache = cacheOf(cluster, { flush, writeBack })
  await cache.write(add)
  const theirs = cacheOf(other)
  const reads = [theirs.read({ timeoutMs: 150 }, get), theirs.read({ timeoutMs: 30 }, get)]
  const busy = { code: 'lock-timed-out', reason: 'busy' }
  await Promise.all(reads.map((read) => expect(read).rejects.toMatchObject(busy)))
  await expect(cache.read({ timeoutMs: 10 }, get)).rejects.toMatchObject(busy)
  await cluster.makeLost('s', 'counter')
  expect(await cache.read(get)).toBe(0)
})

test('a failed load leaves no lock, and the next call loads again', async () => {
  const load = vi.fn().mockRejectedValueOnce('no').mockReturnValueOnce(7)
  const cache = cacheOf(cluster, { load: load.mockReturnValue({ count: 3 }) })
  await expect(cache.read(get)).rejects.toBe('no')
  await expect(cache.read(get)).rejects.toThrow('must return an object')
  await other.lockspace('s').request('counter', () => undefined)
  expect(await cache.read(get)).toBe(3)
})

test('with writeBack, changes that are lost with the lock are reported', async () => {
  const cache = cacheOf(cluster, { writeBack })
  await cache.write(add)
  await cluster.makeLost('s', 'counter')
  expect(await cache.read(get)).toBe(0)
  expect(steps).toEqual(['load', 'drop changes', 'load'])
  expect(errors).toMatchObject([{ message: expect.stringContaining('since its last flush') }])
  await expect(cache.flush()).rejects.toBe(errors[0])
  await cache.flush()
})

test.each([undefined, { drainMs: 60_000 }])('close(%o) flushes', async (options) => {
  await cacheOf(other, { writeBack }).write(add)
  await other.close(options)
  expect(steps).toEqual(['other load', 'other flush', 'other drop'])
})

test.each([false, true])('a write may await close (writeBack: %s)', async (writeBack) => {
  const cache = cacheOf(other, { writeBack })
  await cache.write(add)
  await cache.write(async (counter) => {
    await other.close()
    add(counter)
  })
  await expect.poll(() => stored).toBe(2)
})

test('a close gives up on a flush that keeps failing', { tags: 'slow' }, async () => {
  await cacheOf(cluster, { flush: () => Promise.reject('no'), writeBack }).write(add)
  await cluster.close()
  expect(errors.at(-1)).toMatchObject({ message: expect.stringContaining('keeps failing') })
})

test('a read in a read passes a waiting writer; other nested calls are deadlocks', async () => {
  const cache = cacheOf(cluster)
  let writing: Promise<number> = never()
  await cache.read(async () => {
    writing = cacheOf(other).write({ noDeadlockWait: true }, add)
    await delay(20)
    expect(await cache.read(get)).toBe(0)
  })
  expect(await writing).toBe(1)
  const deadlock = { code: 'lock-deadlock' }
  await expect(cache.read(async () => await cache.write(add))).rejects.toMatchObject(deadlock)
  await expect(cache.write(async () => await cache.flush())).rejects.toMatchObject(deadlock)
})

test('a read in a read fails when the lock is lost', async () => {
  const cache = cacheOf(cluster)
  const reading = cache.read(async () => {
    await cluster.makeLost('s', 'counter')
    await cache.read(get)
  })
  await expect(reading).rejects.toMatchObject({ code: 'lock-lost' })
})

test("a lockspace's timeout limits each call, and its maxHoldMs not the idle lock", async () => {
  const space = cluster.lockspace('s', { timeoutMs: 20, maxHoldMs: 10 })
  const cache = lockedCache(space, 'a', { load: () => ({ count: 0 }), flush: () => undefined })
  const writing = cache.write((counter) => delay(60).then(() => add(counter)))
  await expect(cache.read(get)).rejects.toMatchObject({ code: 'lock-timed-out' })
  expect([await writing, await cache.read(get)]).toEqual([1, 1])
})

test('refuses what it cannot use', async () => {
  expect(() => cacheOf(cluster, { flush: undefined as never })).toThrow('flush must be a function')
  expect(() => cacheOf(cluster, { onDrop: get } as never)).toThrow('no option `onDrop`')
  expect(() => cacheOf(cluster, { writeBack: 'no' as never })).toThrow('writeBack must be')
  expect(() => lockedCache(cluster.lockspace('s'), 7 as never, {} as never)).toThrow('a name is')
  await expect(cacheOf(cluster).read({ maxHoldMs: 1 } as never, get)).rejects.toThrow('maxHoldMs')
})

test('each read has its own error, with its own result', async () => {
  const cache = cacheOf(cluster)
  const [inside, lost] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const reads = ['a', 'b'].map((result) =>
    cache.read(() => {
      if (result === 'b') inside.resolve()
      return lost.promise.then(() => result)
    }),
  )
  await inside.promise
  await cluster.makeLost('s', 'counter').then(lost.resolve)
  const ends = await Promise.allSettled(reads)
  expect(ends.map(({ reason }) => reason.result)).toEqual(['a', 'b'])
})

test.each([
  [{ n: 1 }, ({ n }) => ({ n: n + 1 })],
  [{ n: 1, m: 1 }, async () => ({ n: 2 })],
  [{ n: 1 }, () => ({})],
  [{}, (stock) => ({ ...stock, lamp: 1 })],
  [undefined, () => ({ n: 1 })],
  [[1], (list) => [...list, 2]],
  [new Map(), (map) => new Map(map).set('lamp', 1)],
  [new Set([1]), (set) => set.union(new Set([2]))],
])('a write that returns a new value for %o is refused', async (value, body) => {
  const flush = vi.fn()
  await expect(cacheOf(cluster, { load: () => value, flush }).write(body)).rejects.toThrow(
    'in place',
  )
  expect(flush).not.toHaveBeenCalled()
})

test.each([
  (counter) => counter,
  (counter) => ({ ...counter }),
  () => ({ ok: true }),
  ({ count }) => [count],
  () => null,
])('a write may return %s', async (resultOf) => {
  const result = await cacheOf(cluster).write((counter) => add(counter) && resultOf(counter))
  expect([result, stored]).toEqual([resultOf({ count: 1 }), 1])
})

test('a cache that nobody can reach flushes and unlocks, and one in use stays', async () => {
  setFlagsFromString('--expose-gc')
  const collectGarbage = runInNewContext('gc')
  const space = cluster.lockspace('s')
  /** Its functions refer to its cache. */
  class Owner {
    cache = lockedCache(space, 'owned', { load: () => ({ owner: typeof this }), flush: () => this })
  }
  const { read } = lockedCache(space, 'used', { load: () => ({ count: 7 }), flush: never })
  await read(get)
  await new Owner().cache.write(() => undefined)
  await cacheOf(cluster, { writeBack }).write(add)
  await expect
    .poll(async () => {
      collectGarbage()
      return (await cluster.locks()).map(({ resource }) => resource.name)
    })
    .toEqual(['used'])
  expect([steps, stored, await read(get)]).toEqual([['load', 'flush', 'drop'], 1, 7])
})
