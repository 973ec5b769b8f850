/** Caches over a store that checks tokens, and whose failed flushes land late. */
import { createRandom } from '@holdfast/primitives'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { lockedCache, requestAll } from '../../src/recipes/index.ts'
import { type TestCluster, testCluster } from '../../src/testing/index.ts'

class Store {
  count = 0
  token = 0n
  fails = false
  /** The token of each load. */
  loads = []
  late = []

  accepts(token) {
    if (token > this.token) this.token = token
    return token === this.token
  }

  landAll() {
    for (const land of this.late.splice(0)) land()
  }

  cacheOf(program, writeBack = false) {
    return lockedCache(program.lockspace('s'), 'counter', {
      writeBack,
      load: ({ token }) => {
        this.loads.push(token)
        if (token !== undefined) expect(this.accepts(token)).toBe(true)
        return { count: this.count }
      },
      flush: ({ count }, { token }) => {
        const land = () => this.accepts(token) && Object.assign(this, { count })
        if (!this.fails) return expect(land()).toBeTruthy()
        this.late.push(land)
        throw timedOut
      },
    })
  }
}

const timedOut = new Error('timed out')
const get = ({ count }) => count
const add = (counter) => ++counter.count
const quiet = { onCallbackError: () => undefined }

let cluster: TestCluster
let store: Store
beforeEach(async () => {
  cluster = await testCluster(quiet)
  store = new Store()
})
afterEach(() => cluster.close({ drainMs: 0 }))

test.each([false, true])(
  'a flush cannot land behind a read (the name stays locked: %s)',
  async (staysLocked) => {
    const [writer, reader] = [store.cacheOf(cluster), store.cacheOf(await cluster.connect())]
    if (staysLocked) await cluster.lockspace('s').acquire('counter', { mode: 'NL' })
    await writer.write(add)
    await reader.read(get)
    store.fails = true
    await expect(writer.write(add)).rejects.toBe(timedOut)
    expect(await reader.read(get)).toBe(1)
    store.landAll()
    expect([await reader.read(get), store.count]).toEqual([1, 1])
  },
)

test('with writeBack, a flush cannot land behind a later one', async () => {
  const cache = store.cacheOf(cluster, true)
  await cache.write(add)
  store.fails = true
  await expect(cache.flush()).rejects.toBe(timedOut)
  store.fails = false
  await cache.flush()
  await cache.write(add)
  await cache.flush()
  store.landAll()
  expect(store.count).toBe(2)
})

test.each([undefined, 0, 60_000])(
  'the first read takes a token, and later ones evict nobody (timeoutMs: %s)',
  async (timeoutMs) => {
    const caches = [store.cacheOf(cluster), store.cacheOf(await cluster.connect())]
    for (const cache of [...caches, ...caches]) await cache.read({ timeoutMs }, get)
    expect(store.loads).toEqual([expect.any(BigInt), undefined])
  },
)

test('of readers that begin together, one takes a token, and all read at once', async () => {
  const programs = await Promise.all([1, 2, 3].map(() => cluster.connect()))
  const inside = programs.map(() => Promise.withResolvers<void>())
  const reads = programs.map((program, at) =>
    store.cacheOf(program).read(() => {
      inside[at].resolve()
      return Promise.all(inside.map(({ promise }) => promise))
    }),
  )
  await Promise.all(reads)
  expect(store.loads).toEqual([expect.any(BigInt), undefined, undefined])
})

test('a read inside another read lock can get no token, and keeps nothing', async () => {
  const cache = store.cacheOf(cluster)
  await requestAll(cluster.lockspace('s'), ['counter'], { mode: 'PR' }, () => cache.read(get))
  await cache.read(get)
  expect(store.loads).toEqual([undefined, expect.any(BigInt)])
})

test.for(Array.from({ length: 20 }, (_, at) => at + 1))(
  'each read gives what the store has, or the last write that counts: seed %i',
  async (seed) => {
    const random = createRandom(seed)
    const programs = [cluster, await cluster.connect(quiet), await cluster.connect(quiet)]
    // The first cache has `writeBack`.
    const caches = programs.map((program, at) => store.cacheOf(program, at === 0))
    if (seed % 2 === 0) await cluster.lockspace('s').acquire('counter', { mode: 'NL' })
    let written: number | undefined
    for (let step = 1; step <= 60; step += 1) {
      const cache = random.pick(caches)
      const way = random.pick(['read', 'read', 'write', 'fail', 'land', 'release'])
      if (way === 'land') store.landAll()
      else if (way === 'release') await cache.release()
      else if (way === 'read') expect(await cache.read(get)).toBe(written ?? store.count)
      else {
        const writing = cache.write((counter) => {
          store.fails = way === 'fail'
          counter.count = step
        })
        await writing.then(cache.flush).catch((error) => expect(error).toBe(timedOut))
        store.fails = false
        written = way === 'write' || cache === caches[0] ? step : undefined
      }
    }
  },
)

test('the signals of a write and of its flush abort before another program is granted', async () => {
  await using one = await testCluster()
  const other = (await one.connect()).lockspace('s')
  const signals = {}
  const flush = (_, { signal }) => void Object.assign(signals, { flush: signal })
  const cache = lockedCache(one.lockspace('s'), 'cache', { load: () => ({}), flush })
  const aborted = () => [signals.write.aborted, signals.flush.aborted]
  await cache.write((_, { signal }) => {
    signals.write = signal
    expect(signal.aborted).toBe(false)
  })
  expect(await other.request('cache', { mode: 'PR' }, aborted)).toEqual([true, false])
  expect(await other.request('cache', aborted)).toEqual([true, true])
})
