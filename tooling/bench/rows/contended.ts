/** One contended name, compared with PostgreSQL advisory locks. Each client has its own connection. */
import { type Load, type Side, timeSides } from '../measure/baselines.ts'
import { withNote } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { startChild } from '../sides/start-child.ts'
import {
  advisoryLocks,
  type Clients,
  medianTimes,
  onDaemons,
  rates,
  startClients,
} from './sides.ts'

const against = 'PostgreSQL advisory locks'

export const contendedRows: readonly Row[] = [
  {
    name: 'contended',
    what: 'one name, 64 clients that start on one node: grants per second',
    against,
    atLeast: 1.5,
    measure: (options) => compareGrants({ clients: 64, nodes: 1 }, options),
  },
  {
    name: 'contended-8',
    what: 'one name, 8 clients that start on three nodes: grants per second',
    against,
    measure: (options) => compareGrants({ clients: 8, nodes: 3 }, options),
  },
  {
    name: 'contended-64',
    what: 'one name, 64 clients that start on three nodes: grants per second',
    against,
    atLeast: 1,
    measure: (options) => compareGrants({ clients: 64, nodes: 3 }, options),
  },
  {
    name: 'crowd-640',
    what: 'one name, 640 clients in four processes: grants per second',
    against,
    atLeast: 0.4,
    measure: (options) => compareGrants({ clients: 640, nodes: 3, processes: 4 }, options),
  },
  {
    name: 'contended-640',
    what: 'a test of overload, 640 clients on one event loop: grants per second',
    against,
    atLeast: 0.4,
    measure: (options) => compareGrants({ clients: 640, nodes: 3 }, options),
  },
  {
    name: 'contended-bare',
    what: '64 clients without Holdfast: one bare queue',
    against,
    measure: (options) => compareGrants({ clients: 64, nodes: 'bare' }, options),
  },
  {
    name: 'hand-off',
    what: 'hand-off to the next waiter on the same node, median',
    against,
    atMost: 1,
    measure: (options) => compareWaits('hand-off', { clients: 2, nodes: 1 }, options),
  },
  {
    name: 'hand-off-bare',
    what: 'the same without Holdfast: one bare queue',
    against,
    measure: (options) => compareWaits('hand-off', { clients: 2, nodes: 'bare' }, options),
  },
  {
    name: 'holder-killed',
    what: 'holder killed: until the next waiter has the lock, median',
    against,
    atMost: 2,
    measure: (options) => compareWaits('kill', { clients: 1, nodes: 1 }, options),
  },
]

interface Crowd {
  readonly clients: number
  /** How many of the three nodes have clients, or `bare` for the fastest queue that Node.js allows. */
  readonly nodes: 1 | 3 | 'bare'
  readonly processes?: number
}

function sidesOf(
  { clients, nodes, processes = 1 }: Crowd,
  options: MeasureOptions,
): readonly [Side, Side] {
  const each = Math.ceil(clients / processes)
  // Hundreds of clients can saturate their process for longer than their leases last.
  const crowd: Partial<Clients> = {
    names: 1,
    inFlight: each,
    connections: each,
    processes,
    mayLoseLocks: true,
  }
  const bare: Side = async (parts) => {
    const address = await parts.use(startChild('bare', options.transport, 'queue')).receive()
    return startClients(parts, { ...crowd, system: 'bare' }, [address])
  }
  return [nodes === 'bare' ? bare : onDaemons(options, crowd, nodes), advisoryLocks(crowd)]
}

async function compareGrants(crowd: Crowd, options: MeasureOptions): Promise<Finding> {
  const sides = sidesOf({ ...crowd, clients: crowd.clients * options.scale }, options)
  const [ours, theirs] = await timeSides(sides, { load: 'pairs', forMs: options.forMs })
  return withNote(rates(ours, theirs), `${ours.lost} locks lost`)
}

async function compareWaits(load: Load, crowd: Crowd, options: MeasureOptions): Promise<Finding> {
  const method = { load, warmWith: 'pairs', forMs: options.forMs } as const
  return medianTimes(...(await timeSides(sidesOf(crowd, options), method)), 2)
}
