/** The memory of a replica that embeds its node, run from the built package. */
import { existsSync } from 'node:fs'
import { type Finding, type MeasureOptions, NotMeasured, type Row } from '../measure/row.ts'
import { startPostgres } from '../peers/postgres.ts'
import { startChild } from '../sides/start-child.ts'

const THREAD_MIB = 30
const BUILT = new URL('../../publish/dist/holdfast/', import.meta.url)

export const replicaMemoryRows: readonly Row[] = [
  {
    name: 'thread-memory',
    what: 'the RSS that the worker thread of an embedded node adds, idle or busy',
    against: `${THREAD_MIB} MiB`,
    atMost: 1,
    measure: measureThreadMemory,
  },
]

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
