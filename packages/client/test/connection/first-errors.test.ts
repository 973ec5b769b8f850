import { setTimeout } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { connect, createClient } from '../../src/index.ts'
import { requestAll, semaphore } from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'
import { granted, setting } from '../support/setting.ts'

const NOBODY = 'unix:/nonexistent/holdfast.sock'
const work = () => undefined

async function billOrder(call: () => Promise<unknown>): Promise<void> {
  await call()
}

test.each([
  ['LockTimeoutError', (space) => space.request('busy', { timeoutMs: 1 }, work)],
  ['LockTimeoutError', (space) => space.request('busy', { timeoutMs: 0 }, work)],
  ['LockTimeoutError', (space) => requestAll(space, ['a', 'busy'], work, { timeoutMs: 1 })],
  [
    'LockTimeoutError',
    async (space) => {
      await semaphore(space, 'pool', { slots: 1 }).acquire()
      await semaphore(space, 'pool', { slots: 1 }).acquire({ timeoutMs: 20 })
    },
  ],
  ['LockDeniedError', (space) => space.acquire('busy', { noQueue: true })],
  ['LockRefusedError', (space) => space.acquire('a', { mode: 'XX' })],
  ['OrphanNotFoundError', (space) => space.acquireOrphan('a')],
  [
    'LockLostError',
    (space) => space.request('a', { maxHoldMs: 1 }, ({ signal }) => setTimeout(1e6, 0, { signal })),
  ],
  ['LockTimeoutError', (_, lonely) => lonely.request('a', { timeoutMs: 1 }, work)],
  ['LockTimeoutError', (_, lonely) => requestAll(lonely, ['a', 'b'], { timeoutMs: 1 }, work)],
  ['ConnectError', (_, lonely) => lonely.tryAcquire('a')],
  ['ConnectError', () => connect(NOBODY, { patienceMs: 0 })],
])('the stack of %s shows the caller (%#)', async (name, call) => {
  await using cluster = await testCluster()
  await using lonely = createClient(NOBODY, { patienceMs: 0 })
  await cluster.makeBusy('s', 'busy')
  const failing = billOrder(() => call(cluster.lockspace('s'), lonely.lockspace('s')))
  await expect(failing).rejects.toMatchObject({ name, stack: expect.stringContaining('billOrder') })
})

test('without a node, the errors say how to start one', async () => {
  await using lonely = createClient(NOBODY, { patienceMs: 0 })
  await expect(lonely.status()).rejects.toThrow('npx holdfast up')
  await expect(lonely.lockspace('s').acquire('a', { timeoutMs: 1 })).rejects.toThrow('holdfast up')
  expect(() => lonely.lockspace('s').enqueue({ name: 'a', mode: 'EX' })).toThrow('cluster.ready()')
})

test.each([
  [{}, /keepalive for [\d.]+ s\)$/],
  [{ limits: { sessionTimeoutMs: 3_000 } }, /raise or remove the `mayBlockMs`/],
])('after a pause, the error names only options that have cost the lock: %o', async (own, end) => {
  const { node, cluster } = await setting(own)
  onTestFinished(() => cluster.close())
  const lock = await granted({ node, cluster })
  node.now += 1e6
  expect(() => lock.assertHeld()).toThrow(end)
})

test.each([0, -5])('timeoutMs %i makes one attempt', async (timeoutMs) => {
  await using cluster = await testCluster()
  const space = cluster.lockspace('s')
  expect((await space.acquire('a', { timeoutMs })).held).toBe(true)
  await expect(space.acquire('a', { timeoutMs })).rejects.toThrow(/timeout; EX is held by/)
  expect(await space.tryAcquire('a', { timeoutMs })).toBeUndefined()
})
