/** A client and a daemon, each a process of its own, next to Redis, etcd and ZooKeeper with a client each. */
import { type Cluster, connect, type Lockspace } from '@holdfast/client'
import { openEtcdLocks, startEtcd } from '../peers/etcd.ts'
import { openRedisLocks, type RedisLocks, startRedis } from '../peers/redis.ts'
import type { PeerLocks, Server } from '../peers/server.ts'
import { openZooKeeperLocks, startZooKeeper } from '../peers/zookeeper.ts'
import { startSide } from '../sides/start-side.ts'
import { CLIENT_TOKEN } from '../sides/tokens.ts'
import { compare, median } from './compare.ts'
import { type Echo, openEcho } from './echo.ts'
import { latencies, type Pair, runLanes } from './lanes.ts'
import type { Finding, MeasureOptions, Row } from './row.ts'

const MANY = 128
const ROUNDS = 8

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
    measure: measureProcessorTime,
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
    measure: async ({ forMs }) => measureStore(await startEtcd(), openEtcdLocks, forMs),
  },
  {
    name: 'zookeeper-128',
    what: 'client and daemon, 128 in flight, pairs per second',
    against: 'ZooKeeper, an ephemeral node',
    measure: async ({ forMs }) => measureStore(await startZooKeeper(), openZooKeeperLocks, forMs),
  },
]

interface Daemon {
  readonly cluster: Cluster
  readonly space: Lockspace
  cpuMs(): Promise<number>
  close(): Promise<void>
}

async function openDaemon(): Promise<Daemon> {
  const side = startSide('node')
  const cluster = await connect(await side.hear(), { token: CLIENT_TOKEN })
  return {
    cluster,
    space: cluster.lockspace('bench'),
    cpuMs: () => side.cpuMs(),
    async close() {
      await cluster.close()
      await side.end()
    },
  }
}

async function withRedis(
  inFlight: number,
  measure: (space: Lockspace, redis: RedisLocks) => Promise<Finding>,
): Promise<Finding> {
  const server = await startRedis()
  const daemon = await openDaemon()
  const redis = await openRedisLocks(server.port, inFlight)
  try {
    return await measure(daemon.space, redis)
  } finally {
    redis.close()
    await daemon.close()
    await server.end()
  }
}

async function compareRates(space: Lockspace, redis: RedisLocks, forMs: number): Promise<Finding> {
  const theirRate = rate(redis.pair, MANY)
  const { ours, theirs, ratio } = await compare(rate(unlocking(space), MANY), theirRate, forMs)
  // Few programs switch this on, so the row also says what the others get.
  const plain = await rate(redis.pairAlone, MANY)(forMs / ROUNDS)
  const figures = `${thousands(ours)}/s, ${thousands(theirs)}/s`
  return { ratio, detail: `${figures}; Redis without pipelining ${thousands(plain)}/s` }
}

export function unlocking(space: Lockspace): Pair {
  return async (lane) => {
    const lock = await space.acquire(`lane/${lane}`)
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
  const compared = await compare(latency(ours), latency(theirs), forMs)
  const { ratio } = compared
  return { ratio, detail: `${compared.ours.toFixed(3)} ms, ${compared.theirs.toFixed(3)} ms` }
}

async function measureProcessorTime({ forMs }: MeasureOptions): Promise<Finding> {
  const daemon = await openDaemon()
  const echo = await openEcho()
  try {
    const compared = await compare(
      costOf(unlocking(daemon.space), daemon),
      costOf(echo.pair, echo),
      forMs,
    )
    const { ours, theirs, ratio } = compared
    return { ratio, detail: `${ours.toFixed(1)} µs, ${theirs.toFixed(1)} µs for a pair` }
  } finally {
    await echo.close()
    await daemon.close()
  }
}

/** Processor time of this process and the other one for a pair, µs. */
function costOf(pair: Pair, other: Pick<Echo, 'cpuMs'>): (forMs: number) => Promise<number> {
  return async (forMs) => {
    const otherBefore = await other.cpuMs()
    const before = process.cpuUsage()
    const { pairs } = await runLanes(pair, MANY, forMs)
    const { user, system } = process.cpuUsage(before)
    return (user + system + ((await other.cpuMs()) - otherBefore) * 1_000) / pairs
  }
}

/** Such a store writes each lock to its disk, and Holdfast does not. */
async function measureStore(
  server: Server,
  open: (port: number) => Promise<PeerLocks>,
  forMs: number,
): Promise<Finding> {
  const daemon = await openDaemon()
  const store = await open(server.port)
  try {
    const compared = await compare(
      rate(unlocking(daemon.space), MANY),
      rate(store.pair, MANY),
      forMs,
    )
    const { ours, theirs, ratio } = compared
    return { ratio, detail: `${thousands(ours)}/s, ${thousands(theirs)}/s` }
  } finally {
    store.close()
    await daemon.close()
    await server.end()
  }
}

export function thousands(figure: number): string {
  return Math.round(figure).toLocaleString('en')
}
