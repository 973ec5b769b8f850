/** A client and a single node, compared with Redis, etcd and ZooKeeper with one client each. */
import { type Side, timeSides } from '../measure/baselines.ts'
import { sideBySide, withNote } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { startEtcd } from '../peers/etcd.ts'
import { startZooKeeper } from '../peers/zookeeper.ts'
import { startChild } from '../sides/start-child.ts'
import {
  type Clients,
  compareRates,
  medianTimes,
  onRedis,
  onServer,
  startClients,
  withWarmUp,
} from './sides.ts'

const MANY = { inFlight: 128 }

export const clientRows: readonly Row[] = [
  {
    name: 'client-128',
    what: 'client and daemon, 128 in flight, pairs per second',
    against: 'Redis, same client concurrency',
    atLeast: 3,
    measure: (options) => compareRates(onNode(MANY), onRedis(MANY), options),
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
    measure: async ({ forMs }) =>
      medianTimes(...(await timeSides([onNode({}), onRedis({})], { load: 'latency', forMs }))),
  },
  {
    name: 'client-1-release',
    what: 'the same, the caller does not wait for the unlock',
    against: 'Redis, the caller waits',
    atMost: 1,
    measure: measureRelease,
  },
  {
    name: 'etcd-128',
    what: 'client and daemon, 128 in flight, pairs per second',
    against: 'etcd, a key under a lease',
    measure: (options) =>
      compareRates(onNode(MANY), onServer(startEtcd, { ...MANY, system: 'etcd' }), options),
  },
  {
    name: 'zookeeper-128',
    what: 'client and daemon, 128 in flight, pairs per second',
    against: 'ZooKeeper, an ephemeral node',
    measure: (options) =>
      compareRates(
        onNode(MANY),
        onServer(startZooKeeper, { ...MANY, system: 'zookeeper' }),
        options,
      ),
  },
]

function onNode(clients: Partial<Clients>): Side {
  return async (parts) => {
    const address = await parts.use(startChild('node')).receive()
    return startClients(parts, { system: 'holdfast', ...clients }, [address])
  }
}

export function onEcho(system: 'echo' | 'packed-echo'): Side {
  return async (parts) => {
    const address = await parts.use(startChild('echo', system)).receive()
    return startClients(parts, { ...MANY, system }, [address])
  }
}

async function measureCpuTime({ forMs }: MeasureOptions): Promise<Finding> {
  const timings = await timeSides([onNode(MANY), onEcho('echo')], { load: 'pairs', forMs })
  const [ours = 0, theirs = 0] = timings.map(({ cpuUs, count }) => cpuUs / count)
  const finding = sideBySide(ours / theirs, `${ours.toFixed(1)} µs`, `${theirs.toFixed(1)} µs`)
  return withWarmUp(finding, ...timings)
}

async function measureRelease({ forMs }: MeasureOptions): Promise<Finding> {
  const [ours, waiting, releasing] = await timeSides(
    [onNode({ system: 'holdfast-release' }), onRedis({}), onRedis({ system: 'redis-release' })],
    { load: 'latency', forMs },
  )
  const note = `if neither waits ${medianTimes(ours, releasing).ratio.toFixed(2)}`
  return withNote(medianTimes(ours, waiting), note)
}
