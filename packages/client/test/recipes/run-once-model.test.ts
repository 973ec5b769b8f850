/** Random calls, stops and ends of jobs, beside a list of the runs that have begun. */
import { createRandom } from '@holdfast/primitives'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { runOnce } from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'

const [START, PERIOD_MS] = [Date.UTC(2031, 0, 1), 60_000]
const SEEDS = process.env['MODE'] === 'on-demand' ? 100 : 5
const OPTIONS = {
  names: (run) => ({ tick: `run-${run}` }),
  times: (run, random) => {
    const time = new Date(START + run * PERIOD_MS)
    return { tick: random.pick([time, +time, time.toISOString(), `${+time}`]) }
  },
  // The time stands still, so a call for a later period is that of a clock which is ahead.
  periods: (run) => ({ everyMs: PERIOD_MS, dueAt: START + run * PERIOD_MS }),
}

let skips: string[] = []
beforeEach(() => {
  vi.useFakeTimers({ now: START })
  vi.spyOn(process, 'emitWarning').mockImplementation((_, { detail }) => skips.push(detail))
})
afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

async function play(seed: number, kind: keyof typeof OPTIONS) {
  const random = createRandom(seed)
  await using cluster = await testCluster()
  const programs = [await cluster.connect(), await cluster.connect(), await cluster.connect()]
  const [begun, calls, closing, faults] = [new Set<number>(), [], [], []]
  const outcomes = new Set<string>()
  let atWork: { run: number; end(): void } | undefined
  skips = []

  const call = async (run: number): Promise<void> => {
    const stop = new AbortController()
    const options = { ...OPTIONS[kind](run, random), signal: stop.signal }
    let isHere = false
    const job = () => {
      isHere = true
      if (atWork) faults.push(`${run} overlaps ${atWork.run}`)
      if (begun.has(run)) faults.push(`${run} is repeated`)
      begun.add(run)
      const { promise, resolve } = Promise.withResolvers()
      atWork = { run, end: resolve }
      return promise.then(() => (atWork = undefined))
    }
    const running = runOnce(random.pick(programs).lockspace('s'), 'job', options, job)
    if (random.chance(1, 4)) void microtasks(random.below(400)).then(() => stop.abort())
    const outcome = await running.catch((error) => error.code ?? error.name)
    // The job begins a moment after the others have learned of it.
    await microtasks(100)
    const time = new Date(START + run * PERIOD_MS).toISOString()
    const isSkipped = skips.some((text) => text.includes(`the run of ${time} is skipped`))
    const isAmong = [...begun].some((one) => one < run) && [...begun].some((one) => one >= run)
    if (outcome === false && !begun.has(run) && !isSkipped) faults.push(`nobody has begun ${run}`)
    if (outcome === 'lock-refused' && (kind === 'names' || !isAmong))
      faults.push(`${run} is refused`)
    if (isHere !== (outcome === true)) faults.push(`${run} has given ${outcome}`)
    outcomes.add(outcome === false && !begun.has(run) ? 'skipped' : String(outcome))
  }

  for (let [step, newest] = [0, 0]; step < 120; step += 1) {
    const action = random.pick(['next', 'next', 'again', 'old', 'end', 'end', 'end', 'stop'])
    if (action === 'next') newest += random.pick([1, 1, 1, 2])
    if (action === 'end') atWork?.end()
    else if (action === 'stop') {
      const at = random.below(programs.length)
      closing.push(programs[at].close())
      programs[at] = await cluster.connect()
    } else calls.push(call(action === 'old' ? random.below(newest + 1) : newest))
    await microtasks(random.pick([0, random.below(300)]))
    if (random.chance(1, 2)) await vi.advanceTimersByTimeAsync(0)
  }
  const finish = async (all): Promise<void> => {
    let isOver = false
    void Promise.all(all).then(() => (isOver = true))
    while (!isOver) await vi.advanceTimersByTimeAsync(0).then(() => atWork?.end())
  }
  await finish([...calls, ...closing])

  const isTrue = (skip: string): boolean => {
    const [skipped, earlier] = skip.match(/\d{4}-\S+Z/g).map(Date.parse)
    return earlier < skipped && begun.has((earlier - START) / PERIOD_MS)
  }
  faults.push(...skips.filter((skip) => !isTrue(skip)))
  const markers = (await cluster.locks()).filter(({ label }) => /^(tick|period) /.test(label))
  if (markers.length > 8) faults.push(`${markers.length} markers`)
  // Whatever was stopped before its job must still be open.
  for (let run = 0; run < 40; run += 1) await finish([call(run)])
  expect(faults, `seed ${seed}`).toEqual([])
  return outcomes
}

async function microtasks(count: number): Promise<void> {
  for (let left = count; left > 0; left -= 1) await Promise.resolve()
}

test.each([
  ['names', []],
  ['times', ['skipped', 'lock-refused']],
  ['periods', ['skipped', 'lock-refused']],
] as const)('of %s, each run begins at most once, and false is true', async (kind, more) => {
  const outcomes = new Set<string>()
  for (let seed = 1; seed <= SEEDS; seed += 1)
    for (const outcome of await play(seed, kind)) outcomes.add(outcome)
  // 20 is the code of an `AbortError`.
  const expected = ['true', 'false', '20', 'session-closed', ...more]
  expect(outcomes.add('lock-lost')).toEqual(new Set([...expected, 'lock-lost']))
})
