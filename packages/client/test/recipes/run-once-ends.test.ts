/** Whatever happens after a job has begun, no other program repeats it. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { runOnce } from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'

const atLeastMs = 60_000
let [cluster, one, other] = []
beforeEach(async () => {
  vi.useFakeTimers()
  cluster = await testCluster()
  ;[one, other] = [await cluster.connect(), await cluster.connect()]
})
afterEach(async () => {
  await cluster.close()
  vi.useRealTimers()
})

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms)
const run = (program, job, more = {}) =>
  runOnce(program.lockspace('s'), 'job', job, { atLeastMs, ...more })
const untilSignal = ({ signal }) => new Promise((end) => signal.addEventListener('abort', end))

test.each([
  ['close', (_, finish) => Promise.all([one.close(), finish()])],
  ['its signal', (stop, finish) => [stop.abort(), finish()]],
  ['maxHoldMs', () => pass(1_000)],
  ['the loss of its lock', () => cluster.makeLost('s', 'job')],
  ['a purge', (_, finish) => Promise.all([one.close(), finish()]).then(() => other.purge())],
])('a job that %s has ended is not repeated', async (_, end) => {
  const [stop, finished] = [new AbortController(), Promise.withResolvers()]
  const job = vi.fn((lock) => Promise.race([untilSignal(lock), finished.promise]))
  const running = run(one, job, { signal: stop.signal, maxHoldMs: 1_000 }).catch(String)
  await pass(0)
  await end(stop, finished.resolve)
  await running
  await other.lockspace('s').request('job', String)
  expect(await run(other, job)).toBe(false)
  expect(job).toHaveBeenCalledOnce()
})

test('a failed job rejects at once, and its lock stays', async () => {
  const job = vi.fn().mockRejectedValueOnce(new Error('disk full'))
  await expect(run(one, job)).rejects.toThrow('disk full')
  // This call ignores markers, as a program of 0.4.0 does.
  expect(await run(other, job, { atLeastMs: 0 })).toBe(false)
  await one.close()
  expect(await run(other, job)).toBe(false)
})

test('a short `atLeastMs` stops a late timer, and not the next tick', async () => {
  const [job, tick] = [vi.fn(), { atLeastMs: 500, dueAt: Date.now() }]
  expect(await run(one, job, tick)).toBe(true)
  await pass(700)
  expect(await run(other, job, tick)).toBe(false)
  expect(await run(other, job, { ...tick, dueAt: tick.dueAt + 500 })).toBe(true)
  await pass(60_000)
  await expect(run(cluster, job, tick)).rejects.toThrow('too late')
  expect(job).toHaveBeenCalledTimes(2)
})

test('a timer that fires before `dueAt` leaves a marker that lasts beyond it', async () => {
  const [job, tick] = [vi.fn(), { atLeastMs: 2_000, dueAt: Date.now() + 5_000 }]
  expect(await run(one, job, tick)).toBe(true)
  await pass(5_500)
  expect(await run(other, job, tick)).toBe(false)
})

test('a job that outlasts its marker is not repeated after its end', async () => {
  const finished = Promise.withResolvers()
  const [job, dueAt] = [vi.fn(() => finished.promise), Date.now()]
  const running = run(one, job, { dueAt }).catch(String)
  await pass(2 * atLeastMs)
  expect(await run(other, job)).toBe(false)
  await Promise.all([one.close(), finished.resolve()])
  await running
  await expect(run(other, job, { dueAt })).rejects.toThrow('too late')
  expect(job).toHaveBeenCalledOnce()
})

test('a marker stops the owner that left it, too', async () => {
  const options = { atLeastMs }
  const runAs = (program) => runOnce(program.lockspace('s').as('us'), 'job', String, options)
  expect([await runAs(one), await runAs(other)]).toEqual([true, false])
})

test('with `takeOver`, a job that succeeds after its signal is done', async () => {
  const stop = new AbortController()
  const options = { takeOver: true }
  expect(await run(one, () => stop.abort(), { ...options, signal: stop.signal })).toBe(true)
  await one.close()
  expect(await run(other, expect.unreachable, options)).toBe(false)
})

test('a clock before 1970 still marks its job', async () => {
  vi.setSystemTime(-5_000)
  expect(await run(one, String)).toBe(true)
  await one.close()
  expect(await run(other, expect.unreachable)).toBe(false)
})
