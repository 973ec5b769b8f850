/** Hand-overs through an embedded node on PostgreSQL, compared with a job table on the same server. */
import { handOver, redeem } from '@holdfast/client'
import { embed } from '@holdfast/node'
import { postgres } from '@holdfast/store-postgres'
import { compare, perSecond, type Round, thousands } from '../measure/compare.ts'
import { onNewNames, type Pair, runLanes } from '../measure/lanes.ts'
import type { Finding, Row } from '../measure/row.ts'
import { openJobTable, startPostgres } from '../peers/postgres.ts'

const FILL_STEP = 500

export const ticketRows: readonly Row[] = [1, 64].flatMap((inFlight) =>
  [0, 1_000, 10_000].map(
    (backlog): Row => ({
      name: `tickets-${inFlight}-backlog-${backlog}`,
      what: `hand-overs per second, ${inFlight} in flight, ${thousands(backlog)} outstanding`,
      against: 'an INSERT and a DELETE on the same PostgreSQL',
      atLeast: inFlight > 1 ? 0.7 : 0.2,
      measure: ({ forMs }) => measure(inFlight, backlog, forMs),
    }),
  ),
)

async function measure(inFlight: number, backlog: number, forMs: number): Promise<Finding> {
  await using server = await startPostgres()
  const theirs = await openJobTable(server.port, inFlight, backlog)
  const store = postgres(`postgres://postgres@127.0.0.1:${server.port}/postgres`)
  await using cluster = await embed({ store, listen: { port: 0 }, quickStart: true })
  const space = cluster.lockspace('bench')
  const give = async (name: string): Promise<string> =>
    await handOver(await space.acquire(name), { withinMs: 3_600_000 })
  for (let from = 0; from < backlog; from += FILL_STEP)
    await Promise.all(Array.from({ length: FILL_STEP }, (_, at) => give(`waiting/${from + at}`)))
  const ours = onNewNames(async (number) => {
    const lock = await redeem(space, await give(`order/${number}`))
    await lock.unlock()
  })
  const rateOf =
    (pair: Pair): Round =>
    async (ms) =>
      (await runLanes(pair, inFlight, ms)).pairsPerSecond
  return perSecond(await compare(rateOf(ours), rateOf(theirs), forMs))
}
