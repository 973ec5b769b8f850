import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { handOver, redeem } from '../../src/index.ts'
import * as recipes from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'

let [cluster] = []
beforeEach(async () => {
  cluster = await testCluster()
})
afterEach(() => cluster.close())

const forms = {
  request: (space, options, body) => space.request('a/1', options, body),
  owned: (space, options, body) => space.as('me').request('a/1', options, body),
  kept: (space, options, body) => space.request('a/1', { keep: true, ...options }, body),
  write: (space, options, body) => recipes.readWriteLock(space, 'a/1').write(options, body),
  read: (space, options, body) => recipes.readWriteLock(space, 'a/1').read(options, body),
  requestAll: (space, options, body) => recipes.requestAll(space, ['a', 'a/1'], options, body),
  semaphore: (space, options, body) =>
    recipes.semaphore(space, 'a', { slots: 2 }).request({ weight: 2, ...options }, body),
}

describe.each(Object.entries(forms))('%s', (_, call) => {
  test('times out by default', async () => {
    await cluster.makeBusy('s', 'a/1')
    const space = cluster.lockspace('s', { timeoutMs: 20 })
    for (const options of [{}, { timeoutMs: undefined }])
      await expect(call(space, options, vi.fn())).rejects.toMatchObject({ reason: 'busy' })
  })

  test.each([60_000, Infinity])('waits longer with its own timeoutMs of %d', async (timeoutMs) => {
    const busy = await cluster.makeBusy('s', 'a/1')
    // The limit of holding counts only from when the call has all its locks.
    const space = cluster.lockspace('s', { timeoutMs: 1, maxHoldMs: 100 })
    const calling = call(space, { timeoutMs }, () => 7)
    await delay(150)
    await busy.unlock()
    expect(await calling).toBe(7)
  })

  test('has the default maxHoldMs, unless it switches that off', async () => {
    const space = cluster.lockspace('s', { maxHoldMs: 10 })
    const limited = call(space, {}, ({ signal }) => once(signal, 'abort'))
    await expect(limited).rejects.toThrow('maxHoldMs of 10')
    expect(await call(space, { maxHoldMs: Infinity }, () => delay(50, 7))).toBe(7)
  })
})

test('a conversion that waits has the default timeout', async () => {
  await cluster.makeBusy('s', 'a', { mode: 'PR' })
  const lock = await cluster.lockspace('s', { timeoutMs: 20 }).acquire('a', { mode: 'PR' })
  await expect(lock.convert('EX')).rejects.toMatchObject({ code: 'lock-timed-out' })
  await lock.convert('NL')
})

test('a redeemed lock has the default maxHoldMs, and a persistent one has none', async () => {
  const space = cluster.lockspace('s', { maxHoldMs: 20 })
  const persistent = await space.acquire('a', { persistent: true })
  const redeemed = await redeem(space, await handOver(await cluster.lockspace('s').acquire('b')))
  await once(redeemed.signal, 'abort')
  expect(persistent.held).toBe(true)
})

test('no default ends a campaign or a term', async () => {
  const busy = await cluster.makeBusy('s', 'a')
  const space = cluster.lockspace('s', { timeoutMs: 1, maxHoldMs: 1 })
  const body = vi.fn(({ signal }) => delay(50, 7, { signal }))
  const leading = recipes.leaderElection(space, 'a').lead('me', body)
  await delay(50)
  await busy.unlock()
  expect([await leading, body.mock.calls.length]).toEqual([7, 1])
})

test('an opened lockspace has defaults, which another object of its name has not', async () => {
  const space = await cluster.openLockspace('s', { defaults: { label: 'billing' } })
  await space.acquire('a')
  await space.acquire('b', { label: 'own' })
  await cluster.lockspace('s').acquire('c')
  expect((await cluster.locks()).map(({ label }) => label)).toEqual(['billing', 'own', undefined])
})

test.each([
  { mode: 'PR' },
  { timeout: 5 },
  { timeoutMs: '5s' },
  { maxHoldMs: 0 },
  { label: '' },
  5,
])('refuses the defaults %j', async (defaults) => {
  expect(() => cluster.lockspace('s', defaults)).toThrow(TypeError)
  await expect(cluster.openLockspace('s', { defaults })).rejects.toThrow(TypeError)
})
