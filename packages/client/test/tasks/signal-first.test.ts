/** A signal aborts before its lock passes on, however the hold ends. */
import { createRandom } from '@holdfast/primitives'
import { expect, test, vi } from 'vitest'
import { fileLocks } from '../../src/files/index.ts'
import { handOver } from '../../src/index.ts'
import * as recipes from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'
import { webLocks } from '../../src/web-locks/index.ts'
import { granted, setting, turn } from '../support/setting.ts'

const UNLOCKED = { code: 'lock-unlocked' }
const FAILURE = new Error('the work has failed')
const of = (cluster) => cluster.lockspace('shop')
const slots = (cluster) => recipes.semaphore(of(cluster), 'a', { slots: 2 })
const holding = (take, end) => async (cluster, work) => {
  const hold = await take(cluster)
  await work(hold).finally(() => end(hold))
}
const acquire = (options?) => (cluster) => of(cluster).acquire('a', options)
const [unlock, dispose] = [(hold) => hold.unlock(), (hold) => hold[Symbol.asyncDispose]()]
async function lockFile(cluster) {
  const file = await fileLocks(cluster).open('a')
  for (const start of [0, 20, 5]) await file.lock({ mode: 'write', start, length: 10 })
  return file
}

/** The holds of one family exclude each other. */
const families = {
  locks: [
    (cluster, work) => of(cluster).request('a', work),
    (cluster, work) => of(cluster).request('a', { keep: true }, work),
    (cluster, work) => recipes.readWriteLock(of(cluster), 'a').write(work),
    (cluster, work) => recipes.requestAll(of(cluster), ['a', 'b'], work),
    holding(acquire(), unlock),
    holding(acquire(), dispose),
    holding(acquire(), (lock) => lock.release()),
    holding(acquire(), (lock) => lock.handle.unlock()),
    holding(acquire(), (lock) => lock.unlock({ subtree: true })),
    holding(acquire({ keep: true }), unlock),
    holding((cluster) => recipes.acquireAll(of(cluster), ['b', 'a']), unlock),
  ],
  slots: [
    (cluster, work) => slots(cluster).request(work, { weight: 2 }),
    holding((cluster) => slots(cluster).acquire({ weight: 2 }), unlock),
  ],
  leaders: [(cluster, work) => recipes.leaderElection(of(cluster), 'a').lead('me', work)],
  web: [(cluster, work) => webLocks(cluster).request('a', work)],
  files: [holding(lockFile, unlock), holding(lockFile, dispose)],
}

test.for(Object.keys(families))('only the signal of the holder is silent: %s', async (family) => {
  const random = createRandom(family)
  await using cluster = await testCluster()
  const [programs, signals, silent] = [[cluster, await cluster.connect()], [], []]
  const count = () => silent.push(signals.filter((read) => !read().aborted).length)
  async function work(hold) {
    const { signal } = random.chance(2, 3) ? hold : {}
    signals.push(() => signal ?? hold.signal)
    await turn()
    // This reads the signals that nobody has read during their hold.
    if (signal) count()
    if (random.chance(1, 3)) throw FAILURE
  }
  async function loop(program) {
    for (let round = 0; round < 25; round += 1)
      await random
        .pick(families[family])(program, work)
        .catch((error) => expect(error).toBe(FAILURE))
  }
  await Promise.all([...programs, ...programs].map(loop))
  expect(new Set(silent)).toEqual(new Set([1]))
  expect(signals.filter((read) => !read().aborted)).toEqual([])
})

test('the signal has aborted when the unlock is sent', async () => {
  const scene = await setting()
  const lock = await granted(scene)
  const { signal } = lock
  lock.release()
  expect(signal.reason).toMatchObject(UNLOCKED)
  await scene.cluster.close()
})

test('a leader that throws stops its other loop before the next one leads', async () => {
  await using cluster = await testCluster()
  const [lead] = families.leaders
  const { promise: term, resolve } = Promise.withResolvers()
  const first = lead(cluster, async ({ signal }) => {
    resolve(signal)
    await turn()
    throw FAILURE
  })
  const signal = await term
  const second = lead(cluster, () => signal.reason)
  await expect(first).rejects.toBe(FAILURE)
  expect(await second).toMatchObject(UNLOCKED)
})

test('each read of a kept lock has its own signal', async () => {
  await using cluster = await testCluster()
  const { read } = recipes.readWriteLock(of(cluster), 'a')
  const look = ({ signal }) => [signal.aborted, signal]
  for (const [wasAborted, signal] of [await read(look), await read(look)])
    expect([wasAborted, signal.reason]).toMatchObject([false, UNLOCKED])
})

test('a hand-over aborts the signal, and a conversion or a refused unlock does not', async () => {
  await using cluster = await testCluster()
  const lock = await of(cluster).acquire('a')
  const [child, onAbort] = [await of(cluster).acquire('b', { parent: lock }), vi.fn()]
  lock.signal.onabort = onAbort
  await expect(lock.unlock()).rejects.toMatchObject({ name: 'LockHasChildrenError' })
  await child.unlock()
  await lock.convert('PR')
  expect(onAbort).not.toHaveBeenCalled()
  await handOver(lock)
  expect(onAbort).toHaveBeenCalledOnce()
})

test('a file has one signal for each time that it holds anything', async () => {
  await using cluster = await testCluster()
  await using file = await lockFile(cluster)
  const { signal } = file
  await file.unlock({ start: 0, length: 25 })
  expect(signal.aborted).toBe(false)
  await file.unlock({ start: 25, length: 5 })
  expect(file.signal.reason).toMatchObject(UNLOCKED)
  await file.lock({ mode: 'read' })
  expect([signal.aborted, file.signal.aborted]).toEqual([true, false])
})
