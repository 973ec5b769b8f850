/** What a service sees: calls on new names arrive at random, whether or not earlier ones have ended. */
import { startSide, type Timing, timeSides } from '../measure/baselines.ts'
import { median, ofCells, quantile } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { onDaemons, onPostgres, onRedis, withWarmUp } from './sides.ts'

const FIRST_MS = 10_000
const HEADINGS = ['Holdfast', 'Redis', 'advisory locks']
const CASES = [
  ['200-first', '200 calls a second, the first 10 s', 200],
  ['200-warm', '200 calls a second, warm', 200],
  ['2000-warm', '2,000 calls a second, warm', 2_000],
] as const

export const latencyRows: readonly Row[] = CASES.map(([name, what, callsPerSecond]) => ({
  name: `open-${name}`,
  what: `${what}: ms until the grant, p50 / p99`,
  against: 'the p50 of Redis',
  measure: (options) => measure(callsPerSecond, name.endsWith('warm'), options),
}))

async function measure(
  callsPerSecond: number,
  isWarm: boolean,
  options: MeasureOptions,
): Promise<Finding> {
  const workload = { names: 'new', callsPerSecond } as const
  const sides = [
    onDaemons(options, { ...workload, options: { timeoutMs: 5_000 } }),
    onRedis(workload),
    onPostgres({ ...workload, system: 'advisory-pool' }),
  ] as const
  if (isWarm) {
    const method = { load: 'arrivals', warmWith: 'pairs', forMs: options.forMs } as const
    const timings = await timeSides(sides, method)
    return withWarmUp(percentiles(timings), ...timings)
  }
  const timings: Timing[] = []
  for (const side of sides) {
    await using started = await startSide(side)
    timings.push(await started.time('arrivals', FIRST_MS))
  }
  return percentiles(timings)
}

function percentiles(timings: readonly Timing[]): Finding {
  const [ours = Number.NaN, redis = Number.NaN] = timings.map(({ times }) => median(times))
  const cells = timings.map(({ times }, at) => [
    HEADINGS[at],
    `${median(times).toFixed(1)} / ${quantile(times, 0.99).toFixed(1)}`,
  ])
  return ofCells(ours / redis, Object.fromEntries(cells))
}
