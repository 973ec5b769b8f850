/**
 * A client and a daemon in separate processes, compared with Redis, etcd and ZooKeeper with one client each.
 */
import { type AcquireOptions, type Cluster, connect, type Lockspace } from '@holdfast/client'
import { compare, inMs, median, perSecond, type Round, thousands } from '../measure/compare.ts'
import { latencies, type Pair, runLanes } from '../measure/lanes.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { warmLatency, warmRate, warmUpPairs } from '../measure/warm-up.ts'
import { openEtcdLocks, startEtcd } from '../peers/etcd.ts'
import { openRedisLocks, type RedisLocks, startRedis } from '../peers/redis.ts'
import type { BaselineLocks, Server } from '../peers/server.ts'
import { openZooKeeperLocks, startZooKeeper } from '../peers/zookeeper.ts'
import { type BenchChild, startChild } from '../sides/start-child.ts'
import { CLIENT_TOKEN } from '../sides/tokens.ts'
import { type Echo, openEcho } from './echo.ts'

const MANY = 128
const ROUNDS = 8

const warmMany = (side: Round): Promise<void> => warmRate(side, warmUpPairs(MANY))

export const clientRows: readonly Row[] = [
  {
    name: 'client-128',
    what: 'client and daemon, 128 in flight, pairs per second',
    against: 'Redis, same client concurrency',
    atLeast: 3,
    measure: ({ forMs }) => withRedis(MANY, (space, redis) => compareRates(space, redis, forMs)),
  },
  {
    name: 'client-128-cpu',
    what: 'the same, processor time of both sides',
    against: 'batching ws echo, as pairs',
    atMost: 2,
    measure: measureCpuTime,
  },
  {
    name: 'client-1',
    what: 'client and daemon, 1 in flight, median latency',
    against: 'Redis',
    atMost: 1.5,
    measure: ({ forMs }) =>
      withRedis(1, (space, redis) => compareLatency(unlocking(space), redis.pair, forMs)),
  },
  {
    name: 'client-1-release',
    what: 'the same, the caller does not wait for the unlock',
    against: 'Redis, the caller waits',
    atMost: 1,
    measure: ({ forMs }) =>
      withRedis(1, async (space, redis) => {
        const pair = releasing(space)
        const finding = await compareLatency(pair, redis.pair, forMs / 2)
        const both = await compareLatency(pair, redis.pairWithoutWait, forMs / 2)
        return {
          ...finding,
          detail: `${finding.detail}; if neither waits ${both.ratio.toFixed(2)}`,
        }
      }),
  },
  {
    name: 'etcd-128',
    what: 'client and daemon, 128 in flight, pairs per second',
    against: 'etcd, a key under a lease',
    measure: ({ forMs }) => measureStore(startEtcd, openEtcdLocks, forMs),
  },
  {
    name: 'zookeeper-128',
    what: 'client and daemon, 128 in flight, pairs per second',
    against: 'ZooKeeper, an ephemeral node',
    measure: ({ forMs }) => measureStore(startZooKeeper, openZooKeeperLocks, forMs),
  },
]

/** Connects to the node whose address the child process reports. */
export async function connectTo(node: BenchChild): Promise<Cluster> {
  return connect(await node.receive(), { token: CLIENT_TOKEN })
}

async function withRedis(
  inFlight: number,
  measure: (space: Lockspace, redis: RedisLocks) => Promise<Finding>,
): Promise<Finding> {
  await using server = await startRedis()
  await using daemon = startChild('node')
  await using cluster = await connectTo(daemon)
  using redis = await openRedisLocks(server.port, inFlight)
  return await measure(cluster.lockspace('bench'), redis)
}

async function compareRates(space: Lockspace, redis: RedisLocks, forMs: number): Promise<Finding> {
  const theirRate = rate(redis.pair, MANY)
  const { ours, theirs, ratio } = await compare(
    rate(unlocking(space), MANY),
    theirRate,
    forMs,
    warmMany,
  )
  // Few programs enable pipelining, so the row also reports Redis without it.
  const plain = await rate(redis.pairAlone, MANY)(forMs / ROUNDS)
  const figures = `${thousands(ours)}/s, ${thousands(theirs)}/s`
  return { ratio, detail: `${figures}; Redis without pipelining ${thousands(plain)}/s` }
}

export function unlocking(space: Lockspace, options?: AcquireOptions): Pair {
  return async (lane) => {
    const lock = await space.acquire(`lane/${lane}`, options)
    await lock.unlock()
  }
}

function releasing(space: Lockspace): Pair {
  return async (lane) => {
    const lock = await space.acquire(`lane/${lane}`)
    lock.release()
  }
}

export function rate(pair: Pair, inFlight: number): (forMs: number) => Promise<number> {
  return async (forMs) => (await runLanes(pair, inFlight, forMs)).pairsPerSecond
}

async function compareLatency(ours: Pair, theirs: Pair, forMs: number): Promise<Finding> {
  const latency = (pair: Pair) => async (roundMs: number) => median(await latencies(pair, roundMs))
  return inMs(await compare(latency(ours), latency(theirs), forMs, warmLatency))
}

async function measureCpuTime({ forMs }: MeasureOptions): Promise<Finding> {
  await using daemon = startChild('node')
  await using cluster = await connectTo(daemon)
  await using echo = await openEcho()
  const compared = await compare(
    costOf(unlocking(cluster.lockspace('bench')), daemon),
    costOf(echo.pair, echo),
    forMs,
  )
  const { ours, theirs, ratio } = compared
  return { ratio, detail: `${ours.toFixed(1)} µs, ${theirs.toFixed(1)} µs for a pair` }
}

/** CPU time per pair of this process plus the other one, in µs. */
export function costOf(
  pair: Pair,
  other: Pick<Echo, 'cpuMs'>,
  inFlight: number = MANY,
): (forMs: number) => Promise<number> {
  return async (forMs) => {
    const otherBefore = await other.cpuMs()
    const before = process.cpuUsage()
    const { pairs } = await runLanes(pair, inFlight, forMs)
    const { user, system } = process.cpuUsage(before)
    return (user + system + ((await other.cpuMs()) - otherBefore) * 1_000) / pairs
  }
}

/** Such a store writes each lock to its disk, and Holdfast does not. */
async function measureStore(
  start: () => Promise<Server>,
  open: (port: number) => Promise<BaselineLocks>,
  forMs: number,
): Promise<Finding> {
  await using server = await start()
  await using daemon = startChild('node')
  await using cluster = await connectTo(daemon)
  using store = await open(server.port)
  const compared = await compare(
    rate(unlocking(cluster.lockspace('bench')), MANY),
    rate(store.pair, MANY),
    forMs,
    warmMany,
  )
  return perSecond(compared)
}
