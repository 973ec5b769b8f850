/** Jobs that are named by their period or tick. The time stands still unless a test advances it. */
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { runOnce } from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'

const [MINUTE, DAY] = [60_000, 86_400_000]
const MIDNIGHT = Date.UTC(2031, 0, 1)
const SPELLINGS = [
  `${MIDNIGHT}`,
  '2031-01-01T01:00:00+01:00',
  '2031-01-01T00:00Z',
  '2031-01-01T01:00:00+0100',
  '2030-12-31 19:00:00-05',
  '2031-01-01 05:30:00.000000+05:30',
  '2031-01-01t00:00:00,0z',
  '20310101T000000Z',
  '2031-01-01 01:00:00 +0100',
  '2031-01-01 01:00:00 +0100 CET',
  '2031-01-01 00:00:00 UTC\n',
  '2031-01-01T01:00:00+01:00[Europe/Paris]',
  'Wed, 01 Jan 2031 00:00:00 GMT',
  'Wed, 1 Jan 2031 01:00:00 +0100',
  'Wed Jan 01 2031 01:00:00 GMT+0100 (Central European Standard Time)',
]
let [cluster, one, other, job] = []
beforeEach(async () => {
  vi.useFakeTimers({ now: MIDNIGHT })
  cluster = await testCluster()
  ;[one, other, job] = [await cluster.connect(), await cluster.connect(), vi.fn()]
})
afterEach(async () => {
  await cluster.close()
  vi.useRealTimers()
})

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms)
const unlessUnknown = (error) => (/cannot tell/.test(error.message) ? false : Promise.reject(error))
const names = async () => (await cluster.locks()).map(({ resource }) => resource.name)

describe.each([false, true])('with takeOver %s', (takeOver) => {
  const run = (program, options) =>
    runOnce(program.lockspace('s'), 'job', { ...options, takeOver }, job)
  /** A call on a machine whose clock shows that time. */
  const runAt = (time: number, program, options) => {
    const now = Date.now()
    vi.setSystemTime(time)
    const running = run(program, options)
    vi.setSystemTime(now)
    return running
  }

  test('a job runs once a period, however often it is called, and keeps no lock', async () => {
    const days = []
    job.mockImplementation(() => days.push(new Date().getUTCDate()))
    await pass(7 * 60 * MINUTE)
    for (let hour = 0; hour < 72; hour += 1, await pass(60 * MINUTE)) {
      await Promise.all([one, other].map((program) => run(program, { everyMs: DAY })))
      expect(await names()).not.toContain('job')
    }
    expect(days).toEqual([1, 2, 3, 4])
  })

  test('timers that fire a little early or late neither repeat nor miss a period', async () => {
    for (const [day, offsets] of [[-3, 2], [400, -400], [-1], [20 * MINUTE], [-1, -1]].entries()) {
      for (const ms of offsets) await runAt(MIDNIGHT + day * DAY + ms, one, { everyMs: DAY })
      expect(job).toHaveBeenCalledTimes(day + 1)
    }
  })

  test('a clock that is many periods late repeats none, and the markers stay few', async () => {
    for (let second = 0; second < 400; second += 1, await pass(1_000)) {
      expect(await run(one, { everyMs: 1_000 })).toBe(true)
      const late = Math.max(MIDNIGHT, Date.now() - 5 * MINUTE)
      expect(await runAt(late, other, { everyMs: 1_000 }).catch(unlessUnknown)).toBe(false)
      expect((await names()).length).toBeLessThanOrEqual(8)
    }
    await pass(61 * MINUTE)
    expect(await names()).toEqual([])
  })

  test('a restart within the period does not repeat the job', async () => {
    expect(await run(one, { everyMs: DAY })).toBe(true)
    await one.close()
    await pass(DAY - 1_000)
    expect(await run(await cluster.connect(), { everyMs: DAY })).toBe(false)
  })

  test('a job that outlasts its period has no other run beside it, and no backlog', async () => {
    const { promise, resolve } = Promise.withResolvers()
    job.mockReturnValueOnce(promise)
    const calls = []
    for (let minute = 0; minute < 4; minute += 1, await pass(MINUTE))
      calls.push(run(one, { everyMs: MINUTE }))
    calls.push(run(other, { everyMs: MINUTE }))
    await pass(1)
    expect(job).toHaveBeenCalledOnce()
    resolve()
    expect(await Promise.all(calls)).toEqual([true, false, false, false, takeOver])
    expect(await run(other, { everyMs: MINUTE })).toBe(!takeOver)
  })

  test.each([{ everyMs: DAY }, { tick: 'a' }])('a failed job rejects at once: %o', async (name) => {
    job.mockRejectedValueOnce(new Error('disk full'))
    await expect(run(one, name)).rejects.toThrow('disk full')
    expect([await run(other, name), await run(one, name)]).toEqual([takeOver, false])
  })

  test.each([
    [new Date(MIDNIGHT), MIDNIGHT, ...SPELLINGS],
    [`${MIDNIGHT}`, new Date(MIDNIGHT), ...SPELLINGS],
    [7, '7'],
    ['2031', '2031'],
  ])('the tick %o runs once, in any notation and for a year', async (tick, ...same) => {
    expect(await run(one, { tick })).toBe(true)
    expect(await run(other, { tick: 'another' })).toBe(true)
    vi.setSystemTime(MIDNIGHT + 365 * DAY)
    for (const again of same) expect(await run(other, { tick: again })).toBe(false)
  })

  test.each([
    ['times', (at) => MIDNIGHT + at * 5_000, 8],
    ['times as 0.5.0 does not read them', (at) => `${MIDNIGHT + at * 5_000}`, 17],
    ['names', (at) => `run-${at}`, 150],
  ])('a second pass repeats no ticks that are %s', async (_, tickOf, markersMax) => {
    for (let at = 0; at < 150; at += 1) expect(await run(one, { tick: tickOf(at) })).toBe(true)
    expect((await names()).length).toBeLessThanOrEqual(markersMax)
    for (let at = 0; at < 150; at += 1)
      expect(await run(other, { tick: tickOf(at) }).catch(unlessUnknown)).toBe(false)
    expect(await run(other, { tick: 'another name' })).toBe(true)
  })

  test('a text with more than a time, or without a zone, is a name', async () => {
    const time = '2031-01-01T00:00:00Z'
    for (const tick of [
      time,
      `a ${time}`,
      `${time}/a`,
      `${time} a`,
      `${time} b`,
      time.slice(0, -1),
    ])
      expect(await run(one, { tick }), tick).toBe(true)
  })

  test('named ticks that come together all run, one after the other', async () => {
    job.mockImplementation(() => new Promise((end) => setTimeout(end, 40 * MINUTE)))
    const calls = [one, other].map((program) =>
      Promise.all(['a', 'b', 'c', 'd', 'e'].map((tick) => run(program, { tick }))),
    )
    for (let runs = 1; runs <= 5; runs += 1) {
      await pass(runs === 1 ? 1 : 40 * MINUTE)
      expect(job).toHaveBeenCalledTimes(runs)
    }
    await pass(40 * MINUTE)
    const [first, second] = await Promise.all(calls)
    expect(first.map((ran, at) => ran !== second[at])).toEqual(Array(5).fill(true))
  })

  test('a late call for a finished tick does not cost the next one its run', async () => {
    await run(one, { tick: MIDNIGHT })
    const calls = [run(one, { tick: MIDNIGHT }), run(other, { tick: MIDNIGHT + 1_000 })]
    expect(await Promise.all(calls)).toEqual([false, true])
  })

  test('a missed time can be made up for, or the call says that nobody can tell', async () => {
    const missed = [3, 30, 50, 70]
    const day = (at) => ({ tick: MIDNIGHT + at * DAY })
    for (let at = 0; at < 110; at += 1) if (!missed.includes(at)) await run(one, day(at))
    expect([await run(one, day(70)), await run(one, day(50))]).toEqual([true, true])
    await expect(run(one, day(3))).rejects.toThrow('cannot tell whether this run has begun')
  })

  test('a clock that was 200 days ahead stops no run once it is right', async () => {
    for (let at = 0; at < 240; at += 1) {
      const aheadMs = at >= 20 && at < 130 ? 200 * DAY : 0
      expect(await run(one, { tick: MIDNIGHT + at * MINUTE + aheadMs })).toBe(true)
    }
  })

  test('a changed schedule goes on, and repeats no period', async () => {
    await pass(30 * MINUTE)
    expect(await run(one, { everyMs: 7 * DAY })).toBe(true)
    expect(await run(one, { everyMs: 1_000 })).toBe(false)
    for (let second = 0; second < 20; second += 1) {
      await pass(1_000)
      expect(await run(one, { everyMs: 1_000 })).toBe(true)
    }
    expect(await run(other, { everyMs: 7 * DAY })).toBe(false)
    expect(await run(other, { everyMs: DAY })).toBe(false)
  })

  test('a pause of another schedule does not stop a job in silence', async () => {
    await run(one, { atLeastMs: DAY })
    await one.close()
    await pass(MINUTE)
    await expect(run(other, { everyMs: 1_000 })).rejects.toThrow('cannot tell')
  })

  test('a call with `timeoutMs: 0` runs, but waits for no turn', async () => {
    expect(await run(one, { tick: 'a', timeoutMs: 0 })).toBe(true)
    expect(await run(one, { tick: 'a', timeoutMs: 0 })).toBe(false)
    await other.lockspace('s').acquire('job')
    await expect(run(one, { tick: 'b', timeoutMs: 0 })).rejects.toThrow()
  })
})

test('a job that fails after its period is taken over', async () => {
  await pass(MINUTE - 5_000)
  job.mockImplementationOnce(() => new Promise((_, fail) => setTimeout(fail, 35_000, 'disk full')))
  const calls = [one, other].map((program) =>
    runOnce(program.lockspace('s'), 'job', { everyMs: MINUTE, takeOver: true }, job).catch(String),
  )
  await pass(36_000)
  expect(await Promise.all(calls)).toEqual(['disk full', true])
})

test('a job that awaits another tick of its own is told so', async () => {
  vi.useRealTimers()
  const run = (tick, work) => runOnce(one.lockspace('s'), 'job', { tick }, work)
  await expect(run('a', async () => await run('b', job))).rejects.toThrow('awaited by the function')
})

test('of the defaults of its lockspace, a job takes only maxHoldMs', async () => {
  const space = one.lockspace('s', { timeoutMs: 10, maxHoldMs: 1_000 })
  const blocker = await other.lockspace('s').acquire('job')
  const slow = () => new Promise((end) => setTimeout(end, 2_000, 'report'))
  const running = runOnce(space, 'job', { everyMs: DAY, takeOver: true }, slow).catch((e) => e)
  await pass(MINUTE)
  await blocker.unlock()
  await pass(2_000)
  expect(await running).toMatchObject({ code: 'lock-lost', result: 'report' })
})

test('a call whose period is long over runs nothing', async () => {
  const late = runOnce(one.lockspace('s'), 'job', { everyMs: MINUTE, dueAt: MIDNIGHT - DAY }, job)
  await expect(late).rejects.toThrow('too late')
})

test.each([
  [{}, 'give everyMs or tick'],
  [{ everyMs: DAY, tick: 'a' }, 'tick does not go with everyMs'],
  [{ everyMs: DAY, atLeastMs: 0 }, 'atLeastMs does not go with everyMs'],
  [{ tick: 'a', dueAt: 0 }, 'dueAt does not go with tick'],
  [{ atLeastMs: 1, returnEarly: true }, 'returnEarly'],
  ...[0, 0.5, Infinity, '1d'].map((everyMs) => [{ everyMs }, 'whole number']),
  ...['', Number.NaN, new Date(Number.NaN), {}].map((tick) => [{ tick }, 'a valid Date']),
])('%o is refused', async (options, why) => {
  await expect(runOnce(one.lockspace('s'), 'job', options, job)).rejects.toThrow(why)
})
