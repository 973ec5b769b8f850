/**
 * Lock/unlock pairs through three daemons, compared with Redis. The master's location determines the number
 * of hops.
 */
import type { Side } from '../measure/baselines.ts'
import { withNote } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { type Daemons, startDaemons } from '../sides/daemons.ts'
import { unlocking } from '../sides/holdfast.ts'
import { startChild } from '../sides/start-child.ts'
import { compareRates, onDaemons, onRedis, startClients } from './sides.ts'

const MANY = 128
const PAIRS_TO_MOVE_MAX = 1_000

export const hopRows: readonly Row[] = [
  {
    name: 'new-128',
    what: 'new names with timeoutMs, 128 in flight, pairs per second',
    against: 'Redis with pipelining',
    atLeast: 2,
    measure: (options) => measureNew(options, MANY),
  },
  {
    name: 'new-1',
    what: 'the same, 1 in flight',
    against: 'Redis',
    atLeast: 0.6,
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

function measureNew(options: MeasureOptions, inFlight: number): Promise<Finding> {
  const workload = { names: 'new', inFlight: Math.ceil(inFlight * options.scale) } as const
  const ours = onDaemons(options, { ...workload, options: { timeoutMs: 5_000 } })
  return compareRates(ours, onRedis(workload), options)
}

function measureSpread(options: MeasureOptions): Promise<Finding> {
  const inFlight = Math.ceil(MANY * options.scale)
  const ours = onDaemons(options, { system: 'holdfast-spread', inFlight })
  return compareRates(ours, onRedis({ inFlight }), options)
}

function measureOne(options: MeasureOptions, weights: readonly number[]): Promise<Finding> {
  return compareRates(onDaemons({ ...options, weights }, { follow: false }), onRedis({}), options)
}

async function measureMoved(options: MeasureOptions): Promise<Finding> {
  let pairs = 0
  const ours: Side = async (parts) => {
    const daemons = parts.use(await startDaemons(options))
    const clients = await startClients(
      parts,
      { system: 'holdfast', follow: false },
      daemons.addresses,
    )
    pairs = await moveMaster(daemons)
    return clients
  }
  const finding = await compareRates(ours, onRedis({}), options)
  return withNote(finding, `moved after ${pairs} pairs`)
}

/** Uses a name at the second node, and then at the first until it is mastered there. Counts the pairs. */
async function moveMaster(daemons: Daemons): Promise<number> {
  await using first = await daemons.connectOnly(0)
  await using second = await daemons.connect(1)
  await unlocking(second.lockspace('bench'))(0)
  for (let pairs = 1; pairs <= PAIRS_TO_MOVE_MAX; pairs += 1) {
    await using _ = await first.lockspace('bench').acquire('lane/0')
    // Without a filter, a node lists the locks that it masters.
    if ((await first.locks()).length > 0) return pairs
  }
  throw new Error('the master has not moved')
}

function measureBare(options: MeasureOptions, hasRelay: boolean): Promise<Finding> {
  const { transport } = options
  const ours: Side = async (parts) => {
    const start = (...args: string[]): Promise<string> =>
      parts.use(startChild('bare', ...args)).receive()
    const echo = await start(hasRelay && transport === 'unix' ? 'tcp' : transport, 'echo')
    const address = hasRelay ? await start(transport, 'relay', echo) : echo
    return startClients(parts, { system: 'bare' }, [address])
  }
  return compareRates(ours, onRedis({}), options)
}
