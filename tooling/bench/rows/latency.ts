/** What a service sees: calls on new names arrive at random, whether or not earlier ones have ended. */

import { createRandom } from '@holdfast/primitives'
import { Semaphore } from 'async-mutex'
import { median, ofCells, quantile } from '../measure/compare.ts'
import { type Acquire, drawArrivals, openLoop } from '../measure/open-loop.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { FIRST_MS, warmRate, warmUpPairs } from '../measure/warm-up.ts'
import { openPostgresLocks, type PostgresLocks, startPostgres } from '../peers/postgres.ts'
import { openRedisLocks, startRedis } from '../peers/redis.ts'
import { startDaemons } from '../sides/daemons.ts'
import { rate } from './client.ts'

const POOL = 16
const ROUNDS = 5
const WARM_UP_LANES = 4
const CASES = {
  '200-first': '200 calls a second, the first 10 s',
  '200-warm': '200 calls a second, warm',
  '2000-warm': '2,000 calls a second, warm',
}
type Case = keyof typeof CASES
type Sides = Readonly<Record<string, Acquire>>

/** One run gives all rows. */
let findings: Promise<Record<Case, Finding>> | undefined

export const latencyRows: readonly Row[] = (Object.keys(CASES) as Case[]).map((name) => ({
  name: `open-${name}`,
  what: `${CASES[name]}: ms until the grant, p50 / p99`,
  against: 'the p50 of Redis',
  async measure(options) {
    findings ??= measureAll(options)
    return (await findings)[name]
  },
}))

async function measureAll(options: MeasureOptions): Promise<Record<Case, Finding>> {
  await using parts = new AsyncDisposableStack()
  const sides = await openSides(parts, options)
  const first = await measureAt(sides, 200, FIRST_MS)
  for (const acquire of Object.values(sides)) {
    const pair = async (): Promise<void> => void (await (await acquire())())
    await warmRate(rate(pair, WARM_UP_LANES), warmUpPairs(WARM_UP_LANES))
  }
  return {
    '200-first': first,
    '2000-warm': await measureAt(sides, 2_000, options.forMs),
    '200-warm': await measureAt(sides, 200, 1.5 * options.forMs),
  }
}

/** The sides alternate, and get the same arrivals. */
async function measureAt(sides: Sides, callsPerSecond: number, forMs: number): Promise<Finding> {
  const random = createRandom('arrivals')
  const all = Object.entries(sides).map(([name, acquire]) => ({
    name,
    acquire,
    times: [] as number[],
  }))
  for (let round = 0; round < ROUNDS; round += 1) {
    const arrivals = drawArrivals(random, callsPerSecond, forMs / ROUNDS)
    for (const side of all) side.times = side.times.concat(await openLoop(side.acquire, arrivals))
  }
  const [ours = Number.NaN, redis = Number.NaN] = all.map(({ times }) => median(times))
  const cells = all.map(({ name, times }) => [
    name,
    `${median(times).toFixed(1)} / ${quantile(times, 0.99).toFixed(1)}`,
  ])
  return ofCells(ours / redis, Object.fromEntries(cells))
}

async function openSides(parts: AsyncDisposableStack, options: MeasureOptions): Promise<Sides> {
  const redis = parts.use(await openRedisLocks(parts.use(await startRedis()).port, 1))
  const { port } = parts.use(await startPostgres())
  const pool = await Promise.all(Array.from({ length: POOL }, () => openPostgresLocks(port)))
  const free = new Semaphore(POOL)
  const space = (await parts.use(await startDaemons(options)).connect(0)).lockspace('bench')
  let last = 0
  const next = (): number => {
    last += 1
    return last
  }
  return {
    async Holdfast() {
      const lock = await space.acquire(`order/${next()}`, { timeoutMs: 5_000 })
      return () => lock.unlock()
    },
    Redis: () => redis.acquire(`order/${next()}`),
    async 'advisory locks'() {
      await free.acquire()
      const [locks, key] = [pool.pop() as PostgresLocks, next()]
      await locks.lock(key)
      return async () => {
        await locks.unlock(key)
        pool.push(locks)
        free.release()
      }
    },
  }
}
