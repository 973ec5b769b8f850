import { once } from 'node:events'
import { afterEach, expect, test, vi } from 'vitest'
import { testCluster } from '../../src/testing/index.ts'
import { createEngineNode } from '../support/engine-node.ts'

afterEach(() => vi.useRealTimers())

test.each([{}, { keep: true }, { mode: 'PR' }, { owner: 'job' }])(
  'a hung task with %j is told at its limit, and another program is granted one lease later',
  async (options) => {
    vi.useFakeTimers()
    await using cluster = await testCluster()
    const [space, other] = [cluster.lockspace('s'), (await cluster.connect()).lockspace('s')]
    const [began, hang] = [Promise.withResolvers(), Promise.withResolvers()]
    const ending = space.request('a', { ...options, maxHoldMs: 1_000 }, (lock) => {
      began.resolve(lock)
      return hang.promise
    })
    const lock = await began.promise
    const { signal } = lock
    const wasTold = other.request('a', () => signal.aborted)
    await vi.advanceTimersByTimeAsync(999)
    expect(lock.held).toBe(true)
    await vi.advanceTimersByTimeAsync(1)
    expect(() => lock.assertHeld()).toThrow('maxHoldMs of 1000')
    await vi.advanceTimersByTimeAsync(9_999)
    expect((await cluster.locks()).map(({ queue }) => queue).sort()).toEqual(['granted', 'waiting'])
    await vi.advanceTimersByTimeAsync(1)
    expect(await wasTold).toBe(true)
    hang.resolve()
    await expect(ending).rejects.toMatchObject({ name: 'LockLostError', reason: 'revoked' })
  },
)

test('the time counts from the grant, and ends with each use of a kept lock', async () => {
  vi.useFakeTimers()
  await using cluster = await testCluster()
  const [space, busy] = [cluster.lockspace('s'), await cluster.makeBusy('s', 'a')]
  const first = space.request('a', { keep: true, maxHoldMs: 100 }, (lock) => lock.held)
  await vi.advanceTimersByTimeAsync(500)
  await busy.unlock()
  expect(await first).toBe(true)
  await space.request('b', { maxHoldMs: 100 }, () => undefined)
  const next = await space.acquire('a', { keep: true })
  await vi.advanceTimersByTimeAsync(500)
  expect([next.held, vi.getTimerCount()]).toEqual([true, 0])
})

test('the limit frees children, ends a conversion, and leaves the value invalid', async () => {
  vi.useFakeTimers()
  await using cluster = await testCluster()
  const space = cluster.lockspace('s')
  await space.acquire('a', { mode: 'CR' })
  const parent = await space.acquire('a', { mode: 'PW', maxHoldMs: 100 })
  const child = await space.acquire('b', { parent })
  const converting = parent.convert('EX').catch(({ name }) => name)
  const told = once(child.signal, 'abort')
  await vi.advanceTimersByTimeAsync(100)
  await told
  parent.release()
  const next = await space.acquire('a', { mode: 'PR', useValue: true })
  expect([await converting, child.held, next.value.valid]).toEqual(['LockLostError', false, false])
})

test.each([
  ['a child', (space, parent) => space.acquire('c', { parent })],
  ['a conversion', (_, lock) => void lock.convert('EX').catch(() => undefined)],
])('the parent of an expired lock with %s can be unlocked at once', async (_, begin) => {
  await using cluster = await createEngineNode(1).connect()
  const space = cluster.lockspace('s')
  await space.acquire('b', { mode: 'CR', parent: await space.acquire('a', { mode: 'NL' }) })
  const parent = await space.acquire('a')
  const lock = await space.acquire('b', { mode: 'PW', parent, maxHoldMs: 50 })
  await Promise.allSettled([once(lock.signal, 'abort'), begin(space, lock)])
  await parent.unlock()
  expect(await cluster.locks()).toHaveLength(2)
})

test.each([
  [{ maxHoldMs: 0 }, 'above 0'],
  [{ maxHoldMs: '5' }, 'above 0'],
  [{ maxHoldMs: Number.NaN }, 'above 0'],
  [{ maxHoldMs: 5, persistent: true }, 'does not go with persistent'],
])('%j is refused before the lock is taken', async (options, words) => {
  await using cluster = await testCluster()
  await expect(cluster.lockspace('s').acquire('a', options)).rejects.toThrow(words)
  expect(await cluster.locks()).toEqual([])
})
