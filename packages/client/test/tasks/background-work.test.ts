// @module-tag slow
/** Work that a callback starts and does not await. Each test sets the age of the waits, and runs its cases together. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { EventEmitter, once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { afterEach, expect, test, vi } from 'vitest'
import { timeoutClock } from '../../src/base/waiting.ts'
import { fileLocks } from '../../src/files/index.ts'
import type { Cluster } from '../../src/index.ts'
import {
  leaderElection,
  readWriteLock,
  requestAll,
  runOnce,
  semaphore,
} from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'
import { webLocks } from '../../src/web-locks/index.ts'

type Hold = (cluster: Cluster, body: () => unknown, options?: object) => Promise<unknown>
type Form = (call: () => Promise<unknown>) => Promise<unknown>

const ON = { detectDeadlocks: true }
/** Longer than a search takes. */
const LONG_MS = 2_200
const nothing = () => undefined
const s = (cluster: Cluster) => cluster.lockspace('s')
const endOf = (call: Promise<unknown>) => call.then(() => 'ok', String)
const ADVICE = expect.stringMatching(/LockDeadlockError.*`noDeadlockWait`/)

let now = 0
timeoutClock.now = () => now
afterEach(() => void vi.restoreAllMocks())

/** Resolves when the program has so many calls that wait. */
const queued = (one: Cluster, count = 1) =>
  vi.waitUntil(
    async () => (await one.locks()).filter(({ wanted }) => wanted).length >= count,
    60_000,
  )

const later =
  (start: (run: () => void) => unknown): Form =>
  (call) =>
    new Promise((resolve) => start(() => resolve(call())))
const inFunction: Form = async (call) => await call()
const forms: Record<string, Form> = {
  'async function': inFunction,
  '.then': (call) => call().then(nothing),
  '.finally': (call) => call().finally(nothing),
  listener: later((run) => new EventEmitter().on('paid', run).emit('paid')),
  setTimeout: later(setTimeout),
  setImmediate: later(setImmediate),
  socket: later(async (run) => {
    const server = createServer((socket) => socket.end('x', () => server.close()))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    connect(server.address().port, '127.0.0.1').on('data', run)
  }),
}

const plain: Hold = (c, body, options = {}) => s(c).request('a', options, body)
const slots =
  (count: number): Hold =>
  (c, body, options) =>
    semaphore(s(c), 'a', { slots: count }).request(body, { ...options, weight: count })
const read: Hold = (c, body, options) => readWriteLock(s(c), 'a').read(body, options)
const write: Hold = (c, body, options) => readWriteLock(s(c), 'a').write(body, options)
const calls: Record<string, [outer: Hold, inner?: Hold]> = {
  keep: [(c, body, options) => plain(c, body, { ...options, keep: true })],
  convert: [
    plain,
    (c, _, options) => s(c).request('a', { mode: 'NL' }, (lock) => lock.convert('EX', options)),
  ],
  'refresh in a read': [read, write],
  'read in a write': [write, read],
  'one slot': [slots(1)],
  'full semaphore': [slots(2)],
  requestAll: [(c, body, options) => requestAll(s(c), ['a', 'b'], body, options)],
  lead: [(c, body, options) => leaderElection(s(c), 'a').lead('me', body, options)],
  runOnce: [
    plain,
    (c, body, options) => runOnce(s(c), 'a', { ...options, atLeastMs: 0, takeOver: true }, body),
  ],
  'web lock': [(c, body, options) => webLocks(c).request('a', options, body)],
  file: [
    plain,
    async (c, _, options) => {
      await using file = await fileLocks(c, { lockspace: 's' }).open('a')
      await file.lock({ ...options, mode: 'write' })
    },
  ],
}
const cases = [
  ...Object.entries(forms).map(([name, form]) => ({ name, form, outer: plain, inner: plain })),
  ...Object.entries(calls).map(([name, [outer, inner = outer]]) => ({
    name,
    form: inFunction,
    outer,
    inner,
  })),
]

test.each([
  ['goes on after a wait of 29 s', 29_000, {}, 'ok'],
  ['fails after 30 s', 30_000, {}, ADVICE],
  ['goes on with the option that the error advises', 30_000, { noDeadlockWait: true }, 'ok'],
])('a follow-up %s', async (_, ageMs, options, expected) => {
  await using clusters = new AsyncDisposableStack()
  const work = Promise.withResolvers<void>()
  const ends: Promise<string[]>[] = []
  for (const { name, form, outer, inner } of cases) {
    const one = clusters.use(await testCluster(ON))
    void endOf(
      outer(one, () => {
        ends.push(endOf(form(() => inner(one, nothing, options))).then((end) => [name, end]))
        return work.promise
      }),
    )
    await queued(one)
  }
  now += ageMs
  if (expected === 'ok') setTimeout(work.resolve, LONG_MS)
  const found = await Promise.all(ends).finally(work.resolve)
  expect(found).toEqual(cases.map(({ name }) => [name, expected]))
})

const slot: Hold = (c, body) => semaphore(s(c), 'a', { slots: 2 }).request(body)
const other: Hold = (c, body) => s(c).request('b', body)

test.each([
  ['another program', plain, other],
  ['a semaphore', slot, slot],
])('the younger, proven wait is not the victim: %s', async (_, first, second) => {
  await using one = await testCluster(ON)
  const two = first === second ? one : await one.connect(ON)
  const [held, asks, work, followUp] = [1, 2, 3, 4].map(() => Promise.withResolvers<unknown>())
  const bystander = endOf(
    second(two, async () => {
      held.resolve(0)
      await asks.promise
      await first(two, nothing)
    }),
  )
  await held.promise
  const holder = first(one, () => {
    followUp.resolve(endOf(second(one, nothing)))
    return work.promise
  })
  await queued(one)
  now += 30_000
  await delay(LONG_MS)
  asks.resolve(0)
  work.resolve(await followUp.promise)
  expect([await followUp.promise, await bystander]).toEqual([ADVICE, 'ok'])
  await holder
})

test('the async context is disabled when the last task has ended', async () => {
  await using one = await testCluster(ON)
  const disable = vi.spyOn(AsyncLocalStorage.prototype, 'disable')
  await other(one, async () => {
    await endOf(write(one, () => Promise.reject(new Error('failed'))))
    expect(disable).not.toHaveBeenCalled()
  })
  expect(disable).toHaveBeenCalledOnce()
})

test('only a callback that outlasts maxHoldMs gets a warning', async () => {
  await using one = await testCluster()
  const warned = new Promise((resolve) =>
    vi.spyOn(process, 'emitWarning').mockImplementation((_, more) => resolve(more)),
  )
  await endOf(s(one).request('stops', { maxHoldMs: 50 }, ({ signal }) => once(signal, 'abort')))
  expect(await endOf(s(one).request('hangs', { maxHoldMs: 50 }, () => warned))).toMatch('LockLost')
  expect(await warned).toEqual({ type: 'HoldfastHoldLimitWarning', detail: 'Lock: s/hangs' })
})
