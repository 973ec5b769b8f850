/** Three replicas of a service on one PostgreSQL: with a node in each, or with advisory locks. */
import { existsSync } from 'node:fs'
import { compared, interleave, type Round, warmAndFirst } from '../measure/compare.ts'
import { type Finding, type MeasureOptions, NotMeasured, type Row } from '../measure/row.ts'
import { FIRST_MS, warmFromCold, warmUpPairs } from '../measure/warm-up.ts'
import { startPostgres } from '../peers/postgres.ts'
import { startChild } from '../sides/start-child.ts'

const IN_FLIGHT = 16
const THREAD_MIB = 30
const BUILT = new URL('../../publish/dist/holdfast/', import.meta.url)

export const replicaRows: readonly Row[] = [
  {
    name: 'replicas',
    what: 'three replicas that embed their nodes, new names, 16 in flight each',
    against: 'PostgreSQL advisory locks',
    atLeast: 2.5,
    measure: (options) => measure('holdfast', options),
  },
  {
    name: 'replicas-no-thread',
    what: 'the same with `thread: false`',
    against: 'PostgreSQL advisory locks',
    atLeast: 2.5,
    measure: (options) => measure('no-thread', options),
  },
  {
    name: 'thread-memory',
    what: 'the RSS that the worker thread of an embedded node adds, idle or busy',
    against: `${THREAD_MIB} MiB`,
    atMost: 1,
    measure: measureThreadMemory,
  },
]

async function measure(side: string, { forMs }: MeasureOptions): Promise<Finding> {
  await using server = await startPostgres()
  await using sides = new AsyncDisposableStack()
  const start = async (system: string): Promise<Round> => {
    const replicas = [1, 2, 3].map((number) =>
      sides.use(startChild('replica', system, server.port, number, IN_FLIGHT)),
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

async function measureThreadMemory({ forMs }: MeasureOptions): Promise<Finding> {
  if (!existsSync(new URL('library/node.js', BUILT)))
    throw new NotMeasured('the package is not built: run `pnpm tarballs FOLDER`')
  await using server = await startPostgres()
  const rssWith = async (thread: boolean): Promise<Record<'idle' | 'busy', number>> => {
    await using replica = startChild(
      'packed-replica',
      BUILT.href,
      server.port,
      `${thread}`,
      forMs / 2,
    )
    return { idle: Number(await replica.receive()), busy: Number(await replica.receive()) }
  }
  const [without, threaded] = [await rssWith(false), await rssWith(true)]
  const [idle, busy] = [threaded.idle - without.idle, threaded.busy - without.busy]
  const detail = `${Math.round(idle)} MiB idle, ${Math.round(busy)} MiB busy`
  return { ratio: Math.max(idle, busy) / THREAD_MIB, detail, cells: { Holdfast: detail } }
}
