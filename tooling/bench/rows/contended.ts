/** One contended name, compared with PostgreSQL advisory locks. Each client has its own connection. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Cluster } from '@holdfast/client'
import { type Compared, compare, compared, inMs, median, medians } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { cpuTimeOf, withChildren } from '../measure/system.ts'
import { openPostgresLocks, type PostgresLocks, startPostgres } from '../peers/postgres.ts'
import { callerAt } from '../sides/bare-socket.ts'
import { startDaemons, warmUpMsOf } from '../sides/daemons.ts'
import { startChild } from '../sides/start-child.ts'
import { thousands } from './client.ts'

const CLIENTS = 64
const KEY = 42
/** How long a request needs to get into the queue, ms. */
const QUEUED_MS = 3
const KILLS = 5

const against = 'PostgreSQL advisory locks'
const clientCountOf = ({ scale }: MeasureOptions): number => Math.ceil(CLIENTS * scale)

export const contendedRows: readonly Row[] = [
  {
    name: 'contended',
    what: 'one name, 64 clients on one node: grants per second, in order',
    against,
    atLeast: 1.5,
    measure: (options) => withBoth(clientCountOf(options), options, compareGrants),
  },
  {
    name: 'contended-3',
    what: 'the same with clients that start on all three nodes',
    against,
    atLeast: 1.2,
    measure: (options) => withBoth(clientCountOf(options), options, compareGrants, 3),
  },
  {
    name: 'contended-bare',
    what: 'the same without Holdfast: one bare queue',
    against,
    measure: (options) => withBoth(clientCountOf(options), options, compareGrants, 'bare'),
  },
  {
    name: 'hand-off',
    what: 'hand-off to the next waiter on the same node, median',
    against,
    atMost: 1,
    measure: (options) => withBoth(2, options, measureHandOff),
  },
  {
    name: 'hand-off-bare',
    what: 'the same without Holdfast: one bare queue',
    against,
    measure: (options) => withBoth(2, options, measureHandOff, 'bare'),
  },
  {
    name: 'holder-killed',
    what: 'holder killed: until the next waiter has the lock, median',
    against,
    atMost: 2,
    measure: (options) => withBoth(1, options, measureKills),
  },
]

/** One client: takes the lock, and gives the function that unlocks it. */
type Client = () => Promise<() => Promise<unknown>>

interface Contender {
  readonly clients: readonly Client[]
  /** The arguments with which another process finds the lock. */
  readonly owner: readonly (string | number)[]
  /** How many nodes the clients are spread over. Default 1. */
  readonly nodes?: number
  /** The servers. */
  readonly pids: readonly number[]
}

/** How many of the three nodes have clients, or `bare` for the minimal queue server. */
type Topology = 1 | 3 | 'bare'

async function withBoth(
  count: number,
  options: MeasureOptions,
  measure: (ours: Contender, theirs: Contender, forMs: number) => Promise<Finding>,
  topology: Topology = 1,
): Promise<Finding> {
  await using server = await startPostgres(count + 100)
  await using parts = new AsyncDisposableStack()
  const ours = await (topology === 'bare'
    ? openBare(parts, count, options)
    : openOurs(parts, count, options, topology))
  const postgres: PostgresLocks[] = []
  while (postgres.length < count) postgres.push(await openPostgresLocks(server.port))
  const clients = postgres.map(
    (locks): Client =>
      async () => {
        await locks.lock(KEY)
        return () => locks.unlock(KEY)
      },
  )
  const theirs = { clients, owner: ['postgres', server.port, KEY], pids: withChildren(server.pid) }
  const warmUpMs = topology === 'bare' ? 0 : warmUpMsOf(options.forMs)
  for (const contender of [ours, theirs]) await takeTurns(contender, warmUpMs)
  const { ratio, detail } = await measure(ours, theirs, options.forMs)
  return { ratio, detail: `${detail}; over ${options.transport}` }
}

async function openOurs(
  parts: AsyncDisposableStack,
  count: number,
  options: MeasureOptions,
  nodes: number,
): Promise<Contender> {
  const { connect, addresses, pids } = parts.use(await startDaemons(options))
  const clusters: Cluster[] = []
  while (clusters.length < count) clusters.push(await connect(clusters.length % nodes))
  const clients = clusters.map((cluster): Client => {
    const space = cluster.lockspace('bench')
    return async () => {
      const lock = await space.acquire(String(KEY), { notify: false })
      return () => lock.unlock()
    }
  })

  return { clients, owner: ['holdfast', addresses[0] ?? '', KEY], nodes, pids }
}

/** An upper bound for any Node.js lock server on this host. */
async function openBare(
  parts: AsyncDisposableStack,
  count: number,
  { transport }: MeasureOptions,
): Promise<Contender> {
  const side = parts.use(startChild('bare', transport, 'queue'))
  const address = await side.receive()
  const calls = await Promise.all(Array.from({ length: count }, () => callerAt(address)))
  return {
    clients: calls.map((call) => () => call().then(() => call)),
    owner: [],
    pids: [side.pid],
  }
}

async function compareGrants(ours: Contender, theirs: Contender, forMs: number): Promise<Finding> {
  const [own, other] = [turnsOf(ours), turnsOf(theirs)]
  const rates = await compare(own.round, other.round, forMs)
  const figures = `${thousands(rates.ours)}/s, ${thousands(rates.theirs)}/s`
  const costs = [own, other].map((side) => `${median(side.costs).toFixed(0)} µs`).join(', ')
  const order = `${own.disorder} and ${other.disorder} grants out of order`
  const detail = `${figures}; processor time ${costs}; ${order}; ${ours.clients.length} clients`
  // A fast but unfair lock misses the target. The bare queue has no target, and no `nodes`.
  return { ratio: own.disorder === 0 || ours.nodes === undefined ? rates.ratio : 0, detail }
}

interface Turns {
  readonly round: (forMs: number) => Promise<number>
  /** CPU time per grant of clients and servers in each round, in µs. */
  readonly costs: number[]
  disorder: number
}

function turnsOf(contender: Contender): Turns {
  const all = [process.pid, ...contender.pids]
  const turns: Turns = {
    costs: [],
    disorder: 0,
    async round(forMs) {
      const before = cpuTimeOf(all)
      const since = performance.now()
      const { grants, disorder } = await takeTurns(contender, forMs)
      const seconds = (performance.now() - since) / 1_000
      turns.costs.push((cpuTimeOf(all) - before) / grants)
      turns.disorder += disorder
      return grants / seconds
    },
  }
  return turns
}

/**
 * All clients lock and unlock in a tight loop. Consecutive requests may overtake each other in transit, as
 * may requests through different nodes. So a grant counts as out of order only if it overtakes a request at
 * its node that is older than its immediate predecessor.
 */
async function takeTurns(
  { clients, nodes = 1 }: Contender,
  forMs: number,
): Promise<{ grants: number; disorder: number }> {
  const counts = { grants: 0, disorder: 0 }
  const queues = Array.from({ length: nodes }, () => ({ asked: 0, waiting: new Set<number>() }))
  const end = performance.now() + forMs
  const loop = async (lock: Client, number: number): Promise<void> => {
    const queue = queues[number % nodes]
    for (let round = 0; queue !== undefined && performance.now() < end; round += 1) {
      queue.asked += 1
      const own = queue.asked
      // In the first round all requests are in flight at once.
      if (round > 0) queue.waiting.add(own)
      const unlock = await lock()
      const [oldest = own] = queue.waiting
      if (queue.waiting.delete(own) && own - oldest > 1) counts.disorder += 1
      counts.grants += 1
      await unlock()
    }
  }
  await Promise.all(clients.map(loop))
  return counts
}

async function measureHandOff(ours: Contender, theirs: Contender, forMs: number): Promise<Finding> {
  const side = (contender: Contender) => async (roundMs: number) => {
    const times: number[] = []
    const end = performance.now() + roundMs
    while (performance.now() < end) times.push(await handOff(contender.clients))
    return median(times)
  }
  return inMs(await compare(side(ours), side(theirs), forMs), 2)
}

async function handOff([first, second]: readonly Client[]): Promise<number> {
  if (first === undefined || second === undefined) throw new Error('two clients are needed')
  const unlock = await first()
  const next = second()
  await delay(QUEUED_MS)
  const from = performance.now()
  const done = unlock()
  const unlockNext = await next
  const took = performance.now() - from
  await done
  await unlockNext()
  return took
}

async function measureKills(ours: Contender, theirs: Contender): Promise<Finding> {
  const rounds: Compared[] = []
  for (let round = 0; round < KILLS; round += 1) {
    rounds.push(compared(await killHolder(ours), await killHolder(theirs)))
  }
  return inMs(medians(rounds), 2)
}

async function killHolder({ clients: [client], owner }: Contender): Promise<number> {
  await using holder = startChild('owner', ...owner)
  if ((await holder.receive()) !== 'held') throw new Error('the holder has no lock')
  const next = client?.()
  await delay(10 * QUEUED_MS)
  const from = performance.now()
  process.kill(holder.pid, 'SIGKILL')
  const unlock = await next
  const took = performance.now() - from
  await unlock?.()
  return took
}
