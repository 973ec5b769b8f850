// @module-tag extended
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { TIMING_DEFAULT } from '@holdfast/membership'
import { StoreSetupError } from '@holdfast/store'
import { sqlite } from '@holdfast/store-sqlite'
import getPort from 'get-port'
import { expect, onTestFinished, test, vi } from 'vitest'
import { embed, NodeError } from '../../src/index.ts'
import { folderOfTest } from '../support/folder.ts'

const newStore = async () => sqlite(join(await folderOfTest(), 'holdfast.db'))
const QUIET = { listen: { port: 0 }, quickStart: true, onEvent: () => undefined }

async function start(store, options = {}) {
  const cluster = await embed({ store, ...QUIET, timing: 'wan', ...options })
  onTestFinished(() => cluster.embedded.close())
  return cluster
}

test.each([
  { name: 'n1' },
  { name: 'n1', peers: [], peerToken: 'a-token-for-the-nodes' },
  { name: 'n1', store: undefined, thread: false },
  { name: 'n1', store: () => undefined, lazy: true },
])('a replica without a store or peers is refused: %j', async (options) => {
  const starting = embed({ ...QUIET, ...options }).then((cluster) => cluster.ready())
  await expect(starting).rejects.toThrow('embed needs a store or peers')
})

test.for([
  [{}, 'wan sessionTimeoutMs=10000'],
  [{ clientToken: 'a-token-for-the-clients' }, 'wan sessionTimeoutMs=10000'],
  [{ clientToken: 'a-token-for-the-clients', sessionTimeoutMs: 0 }, 'wan'],
  [{ isFixed: true, thread: false }, 'wan sessionTimeoutMs=10000'],
])('neither a port nor a token changes the session timeout: %j', async ([given, timing]) => {
  const { isFixed, ...options } = given
  const listen = { port: isFixed ? await getPort() : 0 }
  const cluster = await start(await newStore(), { ...options, listen })
  await cluster.ready()
  expect((await cluster.status()).timing).toBe(timing)
})

test('a grace period is refused in favour of the session timeout', async () => {
  const timing = { ...TIMING_DEFAULT, graceMs: 5_000 }
  await expect(start(await newStore(), { timing })).rejects.toThrow('use the session timeout')
})

test('closing frees the locks and leaves the cluster in order, once', {
  tags: 'slow',
}, async () => {
  const store = await newStore()
  const [one, other] = await Promise.all([start(store, { leaveMs: Infinity }), start(store)])
  await one.lockspace('shop').acquire('order')
  const next = other.lockspace('shop').acquire('order')
  await Promise.all([one[Symbol.asyncDispose](), one.close()])
  expect(await one.embedded.stopped).toMatchObject({ why: 'left' })
  expect((await next).held).toBe(true)
})

test.for([{}, { thread: false }, { lazy: true }])(
  'drainMs tracks running work: %o',
  async (how) => {
    const cluster = await start(await newStore(), { drainMs: 600_000, ...how })
    const shop = cluster.lockspace('shop')
    await shop.request('order', async () => {
      void cluster.close({ drainMs: 600_000 })
      await new Promise((resolve, reject) => {
        setTimeout(() => shop.request('stock', resolve).catch(reject))
      })
    })
  },
)

test('leaving a lockspace reaches the locks from before the node was drained', async () => {
  const store = await newStore()
  const [one, other] = await Promise.all([start(store, { name: 'one' }), start(store)])
  const space = await one.openLockspace('shop')
  const lock = await space.acquire('order')
  await other.ready()
  await other.order('drain one')
  await expect.poll(() => one.canGrant).toBe(false)
  await other.order('resume one')
  await one.ready()
  await expect(space.leave()).rejects.toThrow('lock')
  await space.leave({ force: 'discard' })
  expect(lock.held).toBe(false)
  await (await other.openLockspace('shop')).acquire('order')
})

test('reuse returns the open cluster of its key, also to a reloaded module', async () => {
  const store = await newStore()
  const shop = { reuse: 'shop', leaveMs: 0, thread: false }
  await expect(start(store, { ...shop, stroe: 1 })).rejects.toThrow('stroe')
  const [one, same] = await Promise.all([start(store, shop), start(store, shop)])
  expect(same).toBe(one)
  const reloaded = await import(new URL('../../src/embed/reuse.ts?again', import.meta.url).href)
  expect(await reloaded.reuseOrStart('shop')).toBe(one)
  expect((await start(store)).embedded.name).not.toBe(one.embedded.name)
  const [, next] = await Promise.all([one.close(), start(store, shop)])
  expect(next.embedded.name).not.toBe(one.embedded.name)
  expect(await start(store, shop)).toBe(next)
})

/** A store that a test can take away. */
async function fragileStore() {
  const real = await newStore()
  const state = { isAway: false }
  const guarded =
    (call) =>
    (...args) =>
      state.isAway ? Promise.reject(new Error('no route')) : call(...args)
  return { state, store: { ...real, read: guarded(real.read), swap: guarded(real.swap) } }
}

test('closing ends although the store is away', async () => {
  const { state, store } = await fragileStore()
  const cluster = await start(store, { leaveMs: 100 })
  await cluster.ready()
  state.isAway = true
  await cluster.close()
  expect(await cluster.embedded.stopped).toMatchObject({ why: 'closed' })
})

test('a lock that is lost through the store names the store', async () => {
  const { state, store } = await fragileStore()
  const cluster = await start(store, { outageMs: 1_000 })
  await using client = await connect(cluster.embedded.address)
  const locks = await Promise.all(
    [cluster, client].map((one, at) => one.lockspace('shop').acquire(`order/${at}`)),
  )
  state.isAway = true
  for (const { signal } of locks) {
    await expect.poll(() => signal.aborted).toBe(true)
    expect(signal.reason).toMatchObject({
      reason: 'authority-lost',
      message: expect.stringContaining(`cannot use ${store.description}: no route`),
    })
  }
})

test('a node in a thread has the members and the errors of any node', {
  tags: 'slow',
}, async () => {
  const events = []
  const { embedded } = await start(await newStore(), {
    name: 'one',
    http: { port: 0 },
    onEvent: (event) => events.push(event),
  })
  expect(events).toContainEqual(
    expect.objectContaining({ kind: 'started', address: embedded.address }),
  )
  await using second = await embedded.connect()
  const lock = await second.lockspace('shop').acquire('order')
  expect(await embedded.status()).toMatchObject({ members: [{ node: embedded.name }] })
  expect((await fetch(`${embedded.httpAddress}/metrics`)).status).toBe(200)
  await embedded.reloadAccess()
  await expect(embedded.renewTls({})).rejects.toBeInstanceOf(NodeError)
  await expect(embedded.connect({ mayBlockMs: '5s' })).rejects.toThrow('mayBlockMs')
  await embedded.close()
  expect(lock.signal.reason).toMatchObject({ reason: 'node-stopped' })
  for (const method of ['status', 'leave', 'connect'])
    await expect(embedded[method]()).rejects.toMatchObject({ code: 'stopped' })
  expect(events.map(({ kind }) => kind)).not.toContain('no-thread')
})

test('the setup error of a custom store keeps its class', async () => {
  const check = () => Promise.reject(new StoreSetupError('no table'))
  const error = await start({ ...(await newStore()), check }).catch((thrown) => thrown)
  expect(error).toBeInstanceOf(NodeError)
  expect(error).toMatchObject({ code: 'store-unusable', cause: expect.any(StoreSetupError) })
})

test('a built-in store that the program changes later gets the calls, and so does the fence', async () => {
  const [store, onEvent, fence] = [await newStore(), vi.fn(), vi.fn(async () => 'node-and-clients')]
  await (await start(store, { onEvent, fence })).ready()
  store.swap = vi.fn(store.swap)
  const other = await start(store, { name: 'other', thread: false, fence })
  await other.ready()
  await other.embedded.close()
  store.swap.mockClear()
  await expect.poll(() => fence).toHaveBeenCalledWith('other', expect.any(String))
  expect(store.swap).toHaveBeenCalled()
  expect(onEvent).toHaveBeenCalledWith(
    expect.objectContaining({ kind: 'no-thread', part: 'store' }),
  )
})

const WAITS = /\bgone\b.*whose locks may still hold; the wait ends in \d{4} s/
const SLOW = { thread: false, outageMs: 3_600_000, aloneMs: 3_600_000 }
const failureOf = (cluster, name: string) =>
  cluster.lockspace('shop').acquire(name, { timeoutMs: 200 }).then(String, String)

test('the call of a newcomer that times out says for whom the node waits, and how long', async () => {
  const store = await newStore()
  const gone = await start(store, { name: 'gone', ...SLOW })
  await gone.ready()
  await gone.embedded.close()
  const next = await start(store)
  await expect.poll(() => failureOf(next, 'order')).toMatch(WAITS)
})

test('so does the call of a survivor, whichever node was the master', async () => {
  const store = await newStore()
  const [survivor, ...others] = await Promise.all(
    ['stays', 'gone', 'lost'].map((name) => start(store, { name, ...SLOW })),
  )
  await Promise.all([survivor, ...others].map((cluster) => cluster.ready()))
  const own = await survivor.lockspace('shop').acquire('mastered-here', { mode: 'NL' })
  for (const name of ['mastered-here', 'mastered-there'])
    await others[0].lockspace('shop').acquire(name)
  await Promise.all(others.map(({ embedded }) => embedded.close()))
  for (const name of ['mastered-here', 'mastered-there'])
    await expect.poll(() => failureOf(survivor, name), { timeout: 60_000 }).toMatch(WAITS)
  expect(own.mode).toBe('NL')
})

test.each([
  [{ closeOn: 'SIGTERM' }, 'closeOn: the value must be a list of signals'],
  [{ closeOn: ['SIGKILL'] }, 'closeOn: the value must be a list of signals'],
  [{ leaveMs: '5s' }, 'leaveMs: the value must be a number'],
  [{ reuse: true }, 'reuse: the value must be a key'],
  [{ thread: 'no' }, 'thread: the value must be true or false'],
  [{ onEvnet: () => undefined }, 'onEvnet'],
  [{ store: 'sqlite:file' }, 'a store such as'],
])('the option %j gets a sentence', async (options, sentence) => {
  await expect(embed({ store: sqlite('unused'), ...options })).rejects.toThrow(sentence)
})
