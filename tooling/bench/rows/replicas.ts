/** Three replicas of a service on one PostgreSQL: with a node in each, or with advisory locks. */
import { compared, interleave, type Round, warmAndFirst } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { FIRST_MS, warmFromCold, warmUpPairs } from '../measure/warm-up.ts'
import { startPostgres } from '../peers/postgres.ts'
import { startChild } from '../sides/start-child.ts'

const IN_FLIGHT = 16
const WARM_MS = 3_000
const FAILURE_MS = 7_000
/** Each has a name, a description, the faults of the second and third replica, and a target in seconds. */
const FAILURES = [
  ['killed', 'one is killed', ['none', 'killed'], 3.2],
  ['frozen', 'one is frozen', ['none', 'frozen'], 3.5],
  ['exits', 'one calls `process.exit()`', ['none', 'exits'], 1],
  ['blocks', 'one blocks for 5 s', ['none', 'blocks'], 0.5],
  ['killed-and-blocks', 'one is killed, and one blocks for 5 s', ['blocks', 'killed'], 3.2],
] as const

export const replicaRows: readonly Row[] = [
  {
    name: 'replicas',
    what: 'three replicas that embed their nodes, new names, 16 in flight each',
    against: 'PostgreSQL advisory locks',
    atLeast: 2,
    measure: (options) => measure('holdfast', options),
  },
  {
    name: 'replicas-recurring',
    what: 'the same with `request` on 10,000 names that all replicas share',
    against: 'PostgreSQL advisory locks',
    atLeast: 2,
    measure: (options) => measure('holdfast', options, 10_000),
  },
  {
    name: 'replicas-no-thread',
    what: '`replicas` with `thread: false`',
    against: 'PostgreSQL advisory locks',
    atLeast: 2.5,
    measure: (options) => measure('no-thread', options),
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

/** With no `shared` names, each pair has a new one. */
async function measure(side: string, { forMs }: MeasureOptions, shared = 0): Promise<Finding> {
  await using server = await startPostgres()
  await using sides = new AsyncDisposableStack()
  const start = async (system: string): Promise<Round> => {
    const replicas = [1, 2, 3].map((number) =>
      sides.use(startChild('replica', system, server.port, number, IN_FLIGHT, shared)),
    )
    const receiveAll = (): Promise<string[]> => Promise.all(replicas.map((one) => one.receive()))
    await receiveAll()
    return async (roundMs) => {
      for (const replica of replicas) replica.send(String(roundMs))
      return (await receiveAll()).reduce((sum, rate) => sum + Number(rate), 0)
    }
  }
  const [own, other] = [await start(side), await start('postgres')]
  const pairs = 3 * warmUpPairs(IN_FLIGHT)
  const first = compared(await warmFromCold(own, pairs), await warmFromCold(other, pairs))
  return warmAndFirst(await interleave(own, other, forMs), first, FIRST_MS)
}

async function measureFailure(faults: readonly string[]): Promise<Finding> {
  await using server = await startPostgres()
  await using sides = new AsyncDisposableStack()
  const replicas = [1, 2, 3].map((number) =>
    sides.use(startChild('replica', 'holdfast', server.port, number, IN_FLIGHT)),
  )
  await Promise.all(replicas.map((one) => one.receive()))
  for (const replica of replicas) replica.send(String(WARM_MS))
  await Promise.all(replicas.map((one) => one.receive()))
  for (const [at, fault] of ['none', ...faults].entries())
    replicas[at]?.send(`${FAILURE_MS} ${fault}`)
  const seconds = Number(await replicas[0]?.receive()) / 1_000
  const detail = `${seconds.toFixed(2)} s`
  return { ratio: seconds, detail, cells: { Holdfast: detail } }
}
