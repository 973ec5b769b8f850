/** A cluster on a PostgreSQL store, compared with one with voters. */
import { setTimeout as delay } from 'node:timers/promises'
import { createNode, type Node } from '@holdfast/node'
import { postgres } from '@holdfast/store-postgres'
import getPort from 'get-port'
import { compared, inMs, median, perSecond } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { compareVariants, rateOf } from '../measure/variants.ts'
import { startPostgres } from '../peers/postgres.ts'
import { unlocking } from '../sides/holdfast.ts'
import { startChild } from '../sides/start-child.ts'
import { PEER_TOKEN } from '../sides/tokens.ts'

const MANY = 128
const ROUNDS = 5
const HEARTBEAT_MS = 500
const QUICK = { listen: { port: 0 }, quickStart: true }

export const storeRows: readonly Row[] = [
  {
    name: 'store-locks',
    what: 'on a store, remote master, 128 in flight, pairs per second',
    against: 'the same with voters',
    atLeast: 0.95,
    measure: (options) => withDatabase((url) => measureLocks(url, options)),
  },
  {
    name: 'store-join',
    what: 'from createNode to the first lock, in a cluster that runs on a store',
    against: 'one second',
    atMost: 1,
    measure: () => withDatabase(measureJoin),
  },
  {
    name: 'store-takeover',
    what: 'on a store, one of three nodes dies, until its lock is granted again',
    against: 'the same with voters',
    atMost: 1.05,
    measure: () => withDatabase(measureTakeover),
  },
  {
    name: 'store-load',
    what: 'requests to the store per second, while a node locks as fast as it can',
    against: 'the same without locks',
    atMost: 1.05,
    measure: () => withDatabase(measureLoad),
  },
]

async function withDatabase(measure: (url: string) => Promise<Finding>): Promise<Finding> {
  await using server = await startPostgres()
  return await measure(`postgres://postgres@127.0.0.1:${server.port}/postgres`)
}

async function measureLocks(url: string, { forMs }: MeasureOptions): Promise<Finding> {
  await using farOnStore = startChild('far-on-store', MANY, url)
  await farOnStore.receive()
  // With a weight, the near nodes would become the masters of the names that they use.
  await using onStore = await createNode({ ...QUICK, store: postgres(url), weight: 0 })
  await using farVoter = startChild('master', MANY)
  const port = await getPort()
  farVoter.send(`ws://127.0.0.1:${port}`)
  const peers = [{ node: 'far', address: await farVoter.receive() }]
  await using voter = await createNode({
    ...QUICK,
    name: 'near',
    listen: { port },
    peerToken: PEER_TOKEN,
    peers,
    weight: 0,
  })
  await farVoter.receive()
  await using one = await onStore.connect()
  await using other = await voter.connect()
  const withStore = rateOf(unlocking(one.lockspace('bench')), MANY)
  const withVoters = rateOf(unlocking(other.lockspace('bench')), MANY)
  return perSecond(await compareVariants(withStore, withVoters, forMs))
}

async function takeALock(node: Node): Promise<void> {
  await using cluster = await node.connect()
  await cluster.lockspace('bench').request('first', () => undefined)
}

async function measureJoin(url: string): Promise<Finding> {
  const nodes = await startOnStore(url, 'joined')
  const times: number[] = []
  for (let round = 0; round < ROUNDS; round += 1) {
    await delay(HEARTBEAT_MS)
    const startedAt = performance.now()
    const node = await createNode({ listen: { port: 0 }, cluster: 'joined', store: postgres(url) })
    nodes.push(node)
    await takeALock(node)
    times.push(performance.now() - startedAt)
  }
  await Promise.all(nodes.map((node) => node.close()))
  return inMs(compared(median(times), 1_000), 0)
}

async function startOnStore(url: string, cluster: string): Promise<Node[]> {
  const start = (): Promise<Node> => createNode({ ...QUICK, cluster, store: postgres(url) })
  const nodes = await Promise.all([start(), start(), start()])
  await Promise.all(nodes.map(takeALock))
  return nodes
}

async function startVoters(): Promise<Node[]> {
  const ports = [await getPort(), await getPort(), await getPort()]
  const all = ports.map((port) => ({ node: `n${port}`, address: `ws://127.0.0.1:${port}` }))
  const start = (port: number, at: number): Promise<Node> =>
    createNode({
      ...QUICK,
      name: `n${port}`,
      listen: { port },
      peerToken: PEER_TOKEN,
      peers: all.filter((_, other) => other !== at),
    })
  const nodes = await Promise.all(ports.map(start))
  await Promise.all(nodes.map(takeALock))
  return nodes
}

/**
 * The time depends on the age of the last heartbeat, so the crashes are spread over one heartbeat interval.
 * The rounds run concurrently, as they mostly wait.
 */
async function measureTakeover(url: string): Promise<Finding> {
  const rounds = Array.from({ length: 2 * ROUNDS }, (_, round) => round)
  const meanOf = async (start: (round: number) => Promise<Node[]>): Promise<number> => {
    const times = await Promise.all(
      rounds.map(async (round) => takeoverMs(await start(round), round / rounds.length)),
    )
    return times.reduce((sum, time) => sum + time) / times.length
  }
  const ours = await meanOf((round) => startOnStore(url, `round-${round}`))
  return inMs(compared(ours, await meanOf(startVoters)), 0)
}

/** A leader's death would cost voters an election, so another node dies. */
async function takeoverMs(nodes: readonly Node[], phase: number): Promise<number> {
  await delay(8 * HEARTBEAT_MS)
  const { leader } = (await nodes[0]?.status()) ?? {}
  const [dying, successor] = nodes.filter(({ name }) => name !== leader) as [Node, Node]
  await (await dying.connect({ reconnect: false })).lockspace('bench').acquire('held')
  const cluster = await successor.connect()
  const granted = cluster.lockspace('bench').acquire('held')
  await delay((1 + phase) * HEARTBEAT_MS)
  const diedAt = performance.now()
  await dying.close()
  await granted
  const tookMs = performance.now() - diedAt
  await cluster.close()
  await Promise.all(nodes.map((node) => node.close()))
  return tookMs
}

async function measureLoad(url: string): Promise<Finding> {
  const real = postgres(url)
  let times: number[] = []
  const counted =
    <Args extends unknown[], Result>(call: (...args: Args) => Result) =>
    (...args: Args): Result => {
      times.push(performance.now())
      return call(...args)
    }
  await using node = await createNode({
    ...QUICK,
    store: { ...real, read: counted(real.read), swap: counted(real.swap) },
  })
  await using cluster = await node.connect()
  await takeALock(node)
  const requestRate = async (work: (forMs: number) => Promise<unknown>): Promise<number> => {
    times = []
    await work(7_000)
    return (1_000 * (times.length - 1)) / (Math.max(...times) - Math.min(...times))
  }
  const idle = await requestRate(delay)
  const busy = await requestRate(rateOf(unlocking(cluster.lockspace('bench')), MANY))
  return { ratio: busy / idle, detail: `${busy.toFixed(2)}/s, ${idle.toFixed(2)}/s` }
}
