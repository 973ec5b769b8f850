/** `runOnce` with `atLeastMs`, whose lock outlasts the call. The time stands still unless a test advances it. */
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { runOnce } from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'

const atLeastMs = 60_000
let [cluster, one, other, job] = []
beforeEach(async () => {
  vi.useFakeTimers()
  cluster = await testCluster()
  ;[one, other, job] = [await cluster.connect(), await cluster.connect(), vi.fn()]
})
afterEach(async () => {
  await cluster.close()
  vi.useRealTimers()
})

describe.each([false, true])('with takeOver %s', (takeOver) => {
  const run = (program, more = {}) =>
    runOnce(program.lockspace('s'), 'job', job, { atLeastMs, takeOver, ...more })

  test('all callers return with the job, and the others stay away for `atLeastMs`', async () => {
    expect(await Promise.all([run(one), run(other), run(cluster)])).toEqual([true, false, false])
    await vi.advanceTimersByTimeAsync(atLeastMs - 1)
    expect([await run(other), await run(one)]).toEqual([false, false])
    expect(await run(other, { takeOver: false })).toBe(false)
    await vi.advanceTimersByTimeAsync(1)
    expect(await cluster.locks()).toEqual([])
    expect(await run(other)).toBe(true)
    expect(job).toHaveBeenCalledTimes(2)
  })

  test('the program may end at once: its mark keeps the others away, and no timer stays', async () => {
    expect(await run(one)).toBe(true)
    await one.close()
    expect(await run(other)).toBe(false)
    expect(vi.getTimerCount()).toBe(0)
  })

  test('a failed job rejects at once, and only `takeOver` frees its lock', async () => {
    job.mockRejectedValueOnce(new Error('disk full'))
    await expect(run(one)).rejects.toThrow('disk full')
    expect(await run(other)).toBe(takeOver)
    await vi.advanceTimersByTimeAsync(atLeastMs)
    expect(await run(other)).toBe(true)
  })

  test('the signal gives the lock back after the call, too, but the marker stays', async () => {
    const shutdown = new AbortController()
    await run(one, { signal: shutdown.signal })
    shutdown.abort()
    await vi.advanceTimersByTimeAsync(0)
    expect(await cluster.locks()).toMatchObject([{ resource: { name: 'job/ran' } }])
    expect(await run(other)).toBe(false)
  })
})

test('a failed job is taken over at once', async () => {
  job.mockRejectedValueOnce(new Error('disk full'))
  const calls = [one, other, cluster].map((program) =>
    runOnce(program.lockspace('s'), 'job', job, { atLeastMs, takeOver: true }).catch(String),
  )
  expect(await Promise.all(calls)).toEqual(['Error: disk full', true, false])
})
