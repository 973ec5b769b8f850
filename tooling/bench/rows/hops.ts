/**
 * Lock/unlock pairs through three daemons, compared with Redis. The master's location determines the number
 * of hops.
 */
import type { Lockspace } from '@holdfast/client'
import {
  compared,
  interleave,
  median,
  type Round,
  warmAndFirst,
  withNote,
} from '../measure/compare.ts'
import { onNewNames, type Pair, runLanes } from '../measure/lanes.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { cpuTimeOf } from '../measure/system.ts'
import { FIRST_MS, warmFromCold, warmUpPairs } from '../measure/warm-up.ts'
import { openRedisLocks, startRedis } from '../peers/redis.ts'
import { callerAt } from '../sides/bare-socket.ts'
import { type Daemons, startDaemons } from '../sides/daemons.ts'
import { startChild } from '../sides/start-child.ts'
import { rate, unlocking } from './client.ts'

const MANY = 128
const PAIRS_TO_MOVE_MAX = 1_000

export const hopRows: readonly Row[] = [
  {
    name: 'new-128',
    what: 'new names with timeoutMs, 128 in flight, pairs per second',
    against: 'Redis with pipelining',
    atLeast: 1.2,
    measure: (options) => measureNew(options, MANY),
  },
  {
    name: 'new-1',
    what: 'the same, 1 in flight',
    against: 'Redis',
    atLeast: 0.5,
    measure: (options) => measureNew(options, 1),
  },
  {
    name: 'spread',
    what: 'known names spread over three nodes, 128 in flight, pairs per second',
    against: 'Redis with pipelining',
    atLeast: 2,
    measure: measureSpread,
  },
  {
    name: 'remote-1',
    what: 'remote master behind a relay, 1 in flight, pairs per second',
    against: 'Redis',
    atLeast: 0.45,
    // A node of weight 0 masters nothing, so the name never moves there.
    measure: (options) => measureOne(options, [0, 1, 1]),
  },
  {
    name: 'remote-1-bare',
    what: 'the same without Holdfast: an echo behind a relay',
    against: 'Redis',
    measure: (options) => measureBare(options, true),
  },
  {
    name: 'local-1',
    what: 'local master, 1 in flight, pairs per second',
    against: 'Redis',
    atLeast: 0.7,
    measure: (options) => measureOne(options, [1, 1, 1]),
  },
  {
    name: 'local-1-bare',
    what: 'the same without Holdfast: an echo',
    against: 'Redis',
    measure: (options) => measureBare(options, false),
  },
  {
    name: 'moved-1',
    what: 'the same when the master was remote at first',
    against: 'Redis',
    atLeast: 0.85,
    measure: measureMoved,
  },
]

interface Contender {
  readonly pair: Pair
  /** True when no name is used twice. */
  readonly isNew?: true
  /** The servers. */
  readonly pids: readonly number[]
}

async function measureNew(options: MeasureOptions, inFlight: number): Promise<Finding> {
  await using daemons = await startDaemons(options)
  const pair = onNewNames(unlocking(await spaceAt(daemons, 0), { timeoutMs: 5_000 }))
  const contender = { pair, pids: daemons.pids, isNew: true } as const
  return await againstRedis(contender, Math.ceil(inFlight * options.scale), options)
}

/** Three programs use each name alike, and each began at another node. */
async function measureSpread(options: MeasureOptions): Promise<Finding> {
  await using daemons = await startDaemons(options)
  const pairs = (await Promise.all([0, 1, 2].map((index) => spaceAt(daemons, index)))).map(
    (space) => unlocking(space),
  )
  const turns = Array.from({ length: Math.ceil(MANY * options.scale) }, (_, lane) => lane)
  const pair: Pair = (lane) => {
    turns[lane] = ((turns[lane] ?? 0) + 1) % pairs.length
    return (pairs[turns[lane]] as Pair)(lane)
  }
  return await againstRedis({ pair, pids: daemons.pids }, turns.length, options)
}

async function measureOne(options: MeasureOptions, weights: readonly number[]): Promise<Finding> {
  await using daemons = await startDaemons({ ...options, weights })
  const pair = unlocking((await daemons.connectOnly(0)).lockspace('bench'))
  return await againstRedis({ pair, pids: daemons.pids }, 1, options)
}

async function measureMoved(options: MeasureOptions): Promise<Finding> {
  await using daemons = await startDaemons(options)
  const cluster = await daemons.connectOnly(0)
  const pair = unlocking(cluster.lockspace('bench'))
  await unlocking(await spaceAt(daemons, 1))(0)
  let pairs = 0
  for (let isHere = false; !isHere; pairs += 1) {
    if (pairs > PAIRS_TO_MOVE_MAX) throw new Error('the master has not moved')
    await using _ = await cluster.lockspace('bench').acquire('lane/0')
    // Without a filter, a node lists the locks that it masters.
    isHere = (await cluster.locks()).length > 0
  }
  const { ratio, detail } = await againstRedis({ pair, pids: daemons.pids }, 1, options)
  return { ratio, detail: `${detail}; moved after ${pairs} pairs` }
}

async function measureBare(options: MeasureOptions, hasRelay: boolean): Promise<Finding> {
  const { transport } = options
  await using echo = startChild(
    'bare',
    hasRelay && transport === 'unix' ? 'tcp' : transport,
    'echo',
  )
  await using relay = hasRelay
    ? startChild('bare', transport, 'relay', await echo.receive())
    : undefined
  const call = await callerAt(await (relay ?? echo).receive())
  const pids = [echo, relay].flatMap((side) => side?.pid ?? [])
  return await againstRedis({ pair: () => call().then(call), pids }, 1, options)
}

async function spaceAt(daemons: Daemons, index: number): Promise<Lockspace> {
  return (await daemons.connect(index)).lockspace('bench')
}

async function againstRedis(
  ours: Contender,
  inFlight: number,
  { forMs, transport }: MeasureOptions,
): Promise<Finding> {
  await using server = await startRedis()
  using redis = await openRedisLocks(server.port, inFlight)
  const pair = ours.isNew ? onNewNames(redis.pair) : redis.pair
  const [own, other] = [ours, { pair, pids: [server.pid] }].map((contender) =>
    rateOf(contender, inFlight),
  ) as [Rate, Rate]

  const pairs = warmUpPairs(inFlight)
  const first = compared(await warmFromCold(own.rate, pairs), await warmFromCold(other.rate, pairs))
  const warm = await interleave(own.round, other.round, forMs)
  const note = `processor time ${own.cost()}, ${other.cost()}; ${inFlight} in flight over ${transport}`
  return withNote(warmAndFirst(warm, first, FIRST_MS), note)
}

interface Rate {
  /** A round that does not count towards `cost`. */
  readonly rate: Round
  round(forMs: number): Promise<number>
  /**
   * The median CPU time per pair of client and servers. Far less sensitive to host load than the throughput.
   */
  cost(): string
}

function rateOf({ pair, pids }: Contender, inFlight: number): Rate {
  const all = [process.pid, ...pids]
  const costs: number[] = []
  return {
    rate: rate(pair, inFlight),
    async round(forMs) {
      const before = cpuTimeOf(all)
      const { pairs, pairsPerSecond } = await runLanes(pair, inFlight, forMs)
      costs.push((cpuTimeOf(all) - before) / pairs)
      return pairsPerSecond
    },
    cost: () => `${median(costs).toFixed(0)} µs`,
  }
}
