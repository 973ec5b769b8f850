/**
 * A cold client that takes its first locks sequentially, and reports median latencies in ms. Arguments: the
 * system to measure, and its address or port. Each message gives a time to idle, in ms.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { median } from '../measure/compare.ts'
import { latencies, type Pair } from '../measure/lanes.ts'
import { receive, report } from './this-side.ts'
import { CLIENT_TOKEN } from './tokens.ts'

const FIRST = 100
const [system = '', where = ''] = process.argv.slice(2)
const pair = system === 'redis' ? await openRedis() : await openHoldfast()

const second = await latencies(pair, 1_000)
report(median(second))
report(median(second.slice(0, FIRST)))
for (;;) {
  await delay(Number(await receive()))
  report(await firstPairs())
}

async function firstPairs(): Promise<number> {
  const times: number[] = []
  for (let number = 0; number < FIRST; number += 1) {
    const from = performance.now()
    await pair(0)
    times.push(performance.now() - from)
  }
  return median(times)
}

// Each client loads its own library only.
async function openRedis(): Promise<Pair> {
  const { openRedisLocks } = await import('../peers/redis.ts')
  return (await openRedisLocks(Number(where), 1)).pair
}

async function openHoldfast(): Promise<Pair> {
  const { connect } = await import('@holdfast/client')
  const cluster = await connect(where, { token: CLIENT_TOKEN })
  const space = cluster.lockspace('bench')
  return async (lane) => {
    const lock = await space.acquire(`lane/${lane}`)
    await lock.unlock()
  }
}
