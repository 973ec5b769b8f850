import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import {
  leaderElection,
  readWriteLock,
  requestAll,
  runOnce,
  semaphore,
} from '../../src/recipes/index.ts'
import { type TestCluster, testCluster } from '../../src/testing/index.ts'

let cluster: TestCluster
beforeEach(async () => {
  vi.useFakeTimers()
  cluster = await testCluster()
})
afterEach(() => {
  vi.useRealTimers()
  return cluster.close()
})

const space = () => cluster.lockspace('s')
/** Each one needs `a/2`. */
const holders = [
  ['semaphore', { weight: 2 }, (...rest) => semaphore(space(), 'a', { slots: 2 }).request(...rest)],
  ['read', {}, (...rest) => readWriteLock(space(), 'a/2').read(...rest)],
  ['write', {}, (...rest) => readWriteLock(space(), 'a/2').write(...rest)],
  ['requestAll', {}, (...rest) => requestAll(space(), ['a/1', 'a/2'], ...rest)],
  ['runOnce', { atLeastMs: 0, takeOver: true }, (...rest) => runOnce(space(), 'a/2', ...rest)],
]
const lead = ['lead', {}, (...rest) => leaderElection(space(), 'a').lead('me', ...rest)]

test.each([...holders, lead])('%s takes its options first or last', async (_, options, call) => {
  const [work, aborted] = [vi.fn(), { ...options, signal: AbortSignal.abort('stop') }]
  await expect(call(aborted, work)).rejects.toBe('stop')
  await expect(call(work, aborted)).rejects.toBe('stop')
  await call(options, work)
  await call(work, options)
  expect(work).toHaveBeenCalledTimes(2)
})

test.each(holders)('%s counts maxHoldMs from when it has all locks', async (_, options, call) => {
  const busy = await cluster.makeBusy('s', 'a/2')
  const entered = Promise.withResolvers()
  const work = Promise.withResolvers()
  const ending = call({ ...options, maxHoldMs: 100 }, (held) => {
    entered.resolve(held)
    return work.promise
  })
  await vi.advanceTimersByTimeAsync(500)
  await busy.unlock()
  const { signal } = await entered.promise
  await vi.advanceTimersByTimeAsync(99)
  expect(signal.aborted).toBe(false)
  await vi.advanceTimersByTimeAsync(1)
  expect(signal.reason.message).toContain('maxHoldMs')
  expect(await cluster.locks()).not.toHaveLength(0)
  work.resolve()
  await expect(ending).rejects.toThrow('maxHoldMs')
  expect(await cluster.locks()).toHaveLength(0)
})

test('maxHoldMs does not shorten atLeastMs after a job that has ended', async () => {
  const options = { atLeastMs: 1_000, maxHoldMs: 100 }
  expect(await runOnce(space(), 'a', options, vi.fn())).toBe(true)
  await vi.advanceTimersByTimeAsync(500)
  expect(await space().tryAcquire('a')).toBeUndefined()
})

test.each(['2024-01-01', '2300-01-01'])('runOnce follows a date faked to %s', async (date) => {
  vi.setSystemTime(date)
  const run = (name, dueAt) => runOnce(space(), name, { atLeastMs: 60_000, dueAt }, vi.fn())
  expect(await run('faked', Date.now())).toBe(true)
  expect(await run('real', vi.getRealSystemTime())).toBe(true)
  await expect(run('late', Date.now() - 31_000)).rejects.toThrow('too late')
})
