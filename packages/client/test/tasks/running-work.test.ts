/** Holdfast signals running work, waits for it, and only then unlocks. */
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { describe, expect, test, vi } from 'vitest'
import * as recipes from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'
import { webLocks } from '../../src/web-locks/index.ts'

const of = (cluster) => cluster.lockspace('shop')
const ONCE = { atLeastMs: 0, takeOver: true }

const kinds = {
  request: (cluster, body, options = {}) => of(cluster).request('a', options, body),
  keep: (cluster, body, options) => of(cluster).request('a', { ...options, keep: true }, body),
  write: (cluster, body, options) => recipes.readWriteLock(of(cluster), 'a').write(body, options),
  all: (cluster, body, options) => recipes.requestAll(of(cluster), ['a', 'b'], body, options),
  slot: (cluster, body, options) =>
    recipes.semaphore(of(cluster), 'a', { slots: 2 }).request(body, { ...options, weight: 2 }),
  runOnce: (cluster, body, options) =>
    recipes.runOnce(of(cluster), 'a', { ...options, ...ONCE }, body),
  lead: (cluster, body) => recipes.leaderElection(of(cluster), 'a').lead('me', body),
  web: (cluster, body) => webLocks(cluster).request('a', body),
}

/** The work obeys its signal, and then rolls back. A rival waits for the same lock. */
async function stepsOf(kind, stop, options?) {
  await using cluster = await testCluster()
  const [holder, began, steps] = [await cluster.connect(), Promise.withResolvers(), []]
  const work = async ({ signal }) => {
    began.resolve()
    await once(signal, 'abort')
    await delay(150)
    steps.push('rolled back')
    throw signal.reason
  }
  const ending = kinds[kind](holder, work, options).catch(({ code }) => code)
  await began.promise
  const rival = kinds[kind](cluster, () => steps.push('rival'))
  await stop(holder)
  const code = await ending
  await rival
  return [code, ...steps]
}

describe.each(Object.keys(kinds))('%s', (kind) => {
  test('keeps its lock through close', async () => {
    expect(await stepsOf(kind, (holder) => holder.close())).toEqual([
      kind === 'lead' ? undefined : 'session-closed',
      'rolled back',
      'rival',
    ])
  })

  test('refuses a generator', async () => {
    await using cluster = await testCluster()
    async function* lazy() {
      yield 1
    }
    await expect(kinds[kind](cluster, lazy)).rejects.toThrow(TypeError)
    await expect(kinds[kind](cluster, async () => lazy())).rejects.toThrow('generator')
  })
})

test.each(['request', 'keep', 'write', 'all', 'slot', 'runOnce'])(
  '%s keeps its lock through maxHoldMs',
  async (kind) => {
    expect(await stepsOf(kind, () => undefined, { maxHoldMs: 100 })).toEqual([
      'lock-lost',
      'rolled back',
      'rival',
    ])
  },
)

test('work that ignores its signal finishes under its lock, and close frees acquired locks', async () => {
  await using cluster = await testCluster()
  const holder = await cluster.connect()
  const acquired = await of(holder).acquire('b')
  const began = Promise.withResolvers()
  const closing = began.promise.then(() => holder.close())
  const result = of(holder).request('a', async (lock) => {
    began.resolve()
    await delay(100)
    return [lock.signal.aborted, lock.held, acquired.held]
  })
  expect(await result).toEqual([true, true, true])
  await closing
  expect(await cluster.locks()).toEqual([])
})

test('a callback that awaits close keeps its lock until it returns', async () => {
  await using cluster = await testCluster()
  const holder = await cluster.connect()
  const closed = new Promise((resolve) => holder.onClosed(resolve))
  const isHeld = await of(holder).request('a', async (lock) => {
    await holder.close()
    await delay(100)
    return lock.held
  })
  expect([isHeld, await closed]).toEqual([true, { reason: 'asked' }])
})

test('a close that waits for long says for what', async ({ onTestFinished }) => {
  vi.useFakeTimers()
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
  onTestFinished(() => void vi.useRealTimers().restoreAllMocks())
  const [cluster, began, work] = [
    await testCluster(),
    Promise.withResolvers(),
    Promise.withResolvers(),
  ]
  void of(cluster).request('order/7', () => began.resolve() ?? work.promise)
  await began.promise
  const closing = cluster.close()
  await vi.advanceTimersByTimeAsync(5_000)
  while (warn.mock.calls.length === 0) await delay(10)
  expect(warn.mock.calls[0][1]).toEqual({ type: 'HoldfastCloseWarning', detail: 'shop/order/7' })
  work.resolve()
  await closing
})
