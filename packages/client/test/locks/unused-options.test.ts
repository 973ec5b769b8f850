import { expect, test } from 'vitest'
import { fileLocks } from '../../src/files/index.ts'
import { createCluster } from '../../src/index.ts'
import * as recipes from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'

const work = () => undefined
const { signal } = new AbortController()
const handle = { name: 'x', mode: 'EX' }

test.each([
  ['onBlocking', 'acquire', (s) => s.acquire('x', { onBlocking: work })],
  ['onCompletion', 'tryAcquire', (s) => s.tryAcquire('x', { onCompletion: work })],
  ['name', 'request', (s) => s.request('x', { name: 'y' }, work)],
  ['lock', 'acquire', (s) => s.acquire('x', { lock: 1 })],
  ['noQueue', 'tryAcquire', (s) => s.tryAcquire('x', { noQueue: false })],
  ['onBlocking', 'acquireOrphan', (s) => s.acquireOrphan('x', { onBlocking: work })],
  ['signal', 'enqueue', (s) => s.enqueue({ ...handle, signal })],
  ['keep', 'enqueue', (s) => s.enqueue({ ...handle, keep: true })],
  ['onBlocking', 'enqueue', (s) => s.enqueue({ ...handle, notify: false, onBlocking: work })],
  ['signal', 'adopt', (s) => s.adopt({ ...handle, signal })],
  ['useValue', 'convert', async (s) => (await s.acquire('x')).convert('PR', { useValue: true })],
  ['mode', 'convert', async (s) => (await s.acquire('x')).convert('PR', { mode: 'NL' })],
  ['signal', 'unlock', async (s) => (await s.acquire('x')).unlock({ signal })],
  ['timeoutMs', 'whoHas', (s) => s.whoHas('x', { timeoutMs: 5 })],
  ['space', 'purge', (s) => s.purge({ space: 'other' })],
  ['object', 'purge', (_, cluster) => cluster.purge(3)],
  ['signal', 'status', (_, cluster) => cluster.status({ signal })],
  ['filter', 'sessions', (_, cluster) => cluster.sessions({ filter: {} }).next()],
  ['AbortSignal', '', (_, cluster) => cluster.ready({ timeoutMs: 5 })],
  ['mayBlockMs', 'testCluster', () => testCluster({ mayBlockMs: 5 })],
  ['token', 'createCluster', () => createCluster({ openPort: work, token: 'x' })],
  ['ttl', 'leaderElection', (s) => recipes.leaderElection(s, 'x', { ttl: 5 })],
])('%s is refused by %s', async (option, call, run) => {
  await using cluster = await testCluster()
  const running = async () => await run(cluster.lockspace('s'), cluster)
  const { message } = await running().then(
    () => ({ message: 'accepted' }),
    (error) => error,
  )
  expect([message, message]).toEqual([option, call].map((word) => expect.stringContaining(word)))
})

test.each([undefined, {}, 5, '', 'x'.repeat(256)])('no recipe takes the name %o', async (name) => {
  await using cluster = await testCluster()
  const space = cluster.lockspace('s')
  const error = await space.acquire(name).catch((failure) => failure)
  expect(() => recipes.semaphore(space, name, { slots: 3 })).toThrow(error.message)
  expect(() => recipes.leaderElection(space, name)).toThrow(error.message)
  expect(() => recipes.readWriteLock(space, name)).toThrow(error.message)
  await expect(recipes.runOnce(space, name, { atLeastMs: 5 }, work)).rejects.toThrow(error.message)
  await expect(recipes.acquireAll(space, ['a', name])).rejects.toThrow(error.message)
  await expect(fileLocks(cluster).open(name)).rejects.toThrow(error.message)
})

test("a semaphore's name leaves room for the number of its last slot", async () => {
  await using cluster = await testCluster()
  const of = (name) => recipes.semaphore(cluster.lockspace('s'), name, { slots: 100 })
  expect(() => of('x'.repeat(252))).toThrow('at most 251 bytes')
  expect((await of('x'.repeat(251)).acquire({ weight: 100 })).held).toBe(true)
  expect((await of(Uint8Array.of(97)).acquire()).name).toBe('a/1')
})

test('close does not wait for a callback whose lock was gone before', async () => {
  await using other = await testCluster()
  const cluster = await other.connect()
  const [started, end] = [Promise.withResolvers(), Promise.withResolvers()]
  const hung = cluster.lockspace('s').request('x', () => {
    started.resolve()
    return end.promise
  })
  await started.promise
  await other.makeLost('s', 'x')
  await cluster.close({ drainMs: 3_600_000 })
  expect(cluster.node).toBeUndefined()
  end.resolve()
  await expect(hung).rejects.toMatchObject({ code: 'lock-lost' })
})
