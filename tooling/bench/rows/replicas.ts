/** Three replicas of a service on one PostgreSQL: with a node in each, or with advisory locks. */
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { startPostgres } from '../peers/postgres.ts'
import { type ClientProcess, type Fault, startClient } from '../sides/start-client.ts'
import { advisoryLocks, type Clients, compareRates, onPostgres } from './sides.ts'

const REPLICA = { system: 'replica', inFlight: 16, names: 'new' } as const
const FAULT_AFTER_MS = 1_000
const WARM_MS = 3_000
const FAILURE_MS = 7_000
/** Each has a name, a description, the faults of the second and third replica, and a target in seconds. */
const FAILURES = [
  ['killed', 'one is killed', [undefined, 'killed'], 3.2],
  ['frozen', 'one is frozen', [undefined, 'frozen'], 3.5],
  ['exits', 'one calls `process.exit()`', [undefined, 'exits'], 1],
  ['blocks', 'one blocks for 5 s', [undefined, 'blocks'], 0.5],
  ['killed-and-blocks', 'one is killed, and one blocks for 5 s', ['blocks', 'killed'], 3.2],
] as const

export const replicaRows: readonly Row[] = [
  {
    name: 'replicas',
    what: 'three replicas that embed their nodes, new names, 16 in flight each',
    against: 'PostgreSQL advisory locks',
    atLeast: 3.5,
    measure: (options) => measure({}, options),
  },
  {
    name: 'replicas-recurring',
    what: 'the same with `request` on 10,000 names that all replicas share',
    against: 'PostgreSQL advisory locks',
    atLeast: 2,
    measure: (options) => measure({ names: 10_000 }, options),
  },
  {
    name: 'replicas-no-thread',
    what: '`replicas` with `thread: false`',
    against: 'PostgreSQL advisory locks',
    atLeast: 2.5,
    measure: (options) => measure({ thread: false }, options),
  },
  ...FAILURES.map(
    ([name, what, faults, atMost]): Row => ({
      name: `replica-${name}`,
      what: `under the load of \`replicas\`, ${what}: the longest pair of another`,
      against: 'a second',
      atMost,
      measure: () => measureFailure(faults),
    }),
  ),
]

function measure(variant: Partial<Clients>, options: MeasureOptions): Promise<Finding> {
  const replicas = { ...REPLICA, processes: 3, ...variant }
  return compareRates(
    onPostgres(replicas),
    advisoryLocks({ ...replicas, system: 'advisory' }),
    options,
  )
}

async function measureFailure(faults: readonly (Fault | undefined)[]): Promise<Finding> {
  await using server = await startPostgres()
  await using parts = new AsyncDisposableStack()
  const start = async (index: number): Promise<ClientProcess> =>
    parts.use(await startClient({ ...REPLICA, addresses: [server.port], index }))
  const [witness, ...others] = await Promise.all([start(0), start(1), start(2)])
  await Promise.all([witness, ...others].map((one) => one.sample('latency', WARM_MS)))
  for (const [at, fault] of faults.entries())
    if (fault !== undefined) others[at]?.suffer(fault, 'latency', FAULT_AFTER_MS)
  // The second sample has the pairs that still waited at the end of the first.
  const samples = [await witness.sample('latency', FAILURE_MS), await witness.sample('idle', 0)]
  const seconds = samples.flatMap(({ times }) => times).reduce((a, b) => Math.max(a, b)) / 1_000
  const detail = `${seconds.toFixed(2)} s`
  return { ratio: seconds, detail, cells: { Holdfast: detail } }
}
