/** Three replicas of a service on one PostgreSQL: with a node in each, or with advisory locks. */
import { compare, type Round } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { startPostgres } from '../peers/postgres.ts'
import { warmUpMsOf } from '../sides/daemons.ts'
import { startChild } from '../sides/start-child.ts'
import { thousands } from './client.ts'

const IN_FLIGHT = 16

export const replicaRows: readonly Row[] = [
  {
    name: 'replicas',
    what: 'three replicas that embed their nodes, new names, 16 in flight each',
    against: 'PostgreSQL advisory locks',
    atLeast: 1.5,
    measure,
  },
]

async function measure({ forMs }: MeasureOptions): Promise<Finding> {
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
  const [own, other] = [await start('holdfast'), await start('postgres')]
  const { ours, theirs, ratio } = await compare(own, other, forMs, warmUpMsOf(forMs))
  return { ratio, detail: `${thousands(ours)}/s, ${thousands(theirs)}/s` }
}
