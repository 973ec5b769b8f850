// @module-tag slow
/** A job that a clock starts on three machines, whose clocks differ. */
import { createRandom } from '@holdfast/primitives'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { runOnce } from '../../src/recipes/index.ts'
import { createEngineNode } from '../support/engine-node.ts'
import { turn } from '../support/setting.ts'

// This test plays the time of the module.
vi.mock('@holdfast/transport/timers', () => {
  return Object.assign(globalThis, {
    timeOfDay: () => performance.now(),
    delay: (ms: number, value: unknown) => after(ms).then(() => value),
  })
})

const periodMs = 10_000
const periods = 4
const stepMs = 100
const isSweep = process.env['MODE'] === 'on-demand'

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
})
afterEach(() => {
  vi.useRealTimers()
})

test('runs once a period on one of the machines, when the clocks differ by less than atLeastMs', async () => {
  for (let seed = 1; seed <= (isSweep ? 10 : 2); seed += 1) {
    const random = createRandom(seed)
    const node = createEngineNode(seed)
    const runs = Array.from({ length: periods }, () => 0)
    const machine = async (lateMs: number): Promise<void> => {
      const space = (await node.connect()).lockspace('jobs')
      for (let period = 0; period < periods; period += 1) {
        await untilTime(period * periodMs + lateMs)
        const job = async (): Promise<void> => {
          runs[period] = (runs[period] ?? 0) + 1
          await after(random.below(2_000))
        }
        await runOnce(space, 'nightly', job, { atLeastMs: 3_000 })
      }
    }
    const start = performance.now()
    const untilTime = (ms: number): Promise<void> =>
      after(Math.max(0, start + ms - performance.now()))
    const machines = Promise.all([0, 1, 2].map(() => machine(1_000 + random.below(2_000))))
    await pass(periods * periodMs)
    await machines
    expect(runs, `seed ${seed}`).toEqual(runs.map(() => 1))
  }
})

async function pass(ms: number): Promise<void> {
  for (let left = ms; left > 0; left -= stepMs) {
    await vi.advanceTimersByTimeAsync(stepMs)
    for (let turns = 0; turns < 20; turns += 1) await turn()
  }
}

const endOf = (run: Promise<boolean>) => run.catch(({ code }) => code)

test.each([false, true])(
  'a machine that is cut off does not run the job later (takeOver: %s)',
  async (takeOver) => {
    const node = createEngineNode()
    const job = vi.fn()
    const options = { atLeastMs: 3_000, takeOver }
    const away = (await node.connect()).lockspace('jobs')
    node.cut()
    const near = (await node.connect()).lockspace('jobs')
    node.refusals = Number.POSITIVE_INFINITY
    const runs = [near, away].map((space) => endOf(runOnce(space, 'nightly', job, options)))
    await pass(31_000)
    node.refusals = 0
    await pass(1_000)
    expect(job).toHaveBeenCalledOnce()
    expect(await Promise.all(runs)).toEqual([true, 'lock-timed-out'])
  },
)

test('a process that stalls during its call does not run the job later', async () => {
  const space = (await createEngineNode().connect()).lockspace('jobs')
  const job = vi.fn()
  const running = endOf(runOnce(space, 'nightly', job, { atLeastMs: 3_000 }))
  // The grant comes before any timer.
  const now = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 61_000)
  for (let turns = 0; turns < 50; turns += 1) await turn()
  now.mockRestore()
  expect(job).not.toHaveBeenCalled()
  expect(await running).toBe('lock-timed-out')
})

test('nor does one that stalls between its lock and its look for a marker', async () => {
  const space = (await createEngineNode().connect()).lockspace('jobs')
  const [job, tryAcquire] = [vi.fn(), space.tryAcquire.bind(space)]
  space.tryAcquire = (name, options) => {
    if (name === 'nightly/ran' && options.mode === 'PR') vi.advanceTimersByTime(31_000)
    return tryAcquire(name, options)
  }
  const running = endOf(runOnce(space, 'nightly', job, { atLeastMs: 3_000 }))
  expect(await running).toBe('lock-timed-out')
  expect(job).not.toHaveBeenCalled()
})

test('with takeOver, a machine that is cut off while it waits does not run the job later', async () => {
  const node = createEngineNode()
  const job = vi.fn()
  const other = await node.connect()
  await other.lockspace('jobs').acquire('nightly')
  const space = (await node.connect()).lockspace('jobs')
  const running = endOf(runOnce(space, 'nightly', job, { atLeastMs: 3_000, takeOver: true }))
  await pass(31_000)
  node.cut()
  await pass(1_000)
  expect(job).not.toHaveBeenCalled()
  expect(await running).toBe('lock-timed-out')
})

function after(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}
