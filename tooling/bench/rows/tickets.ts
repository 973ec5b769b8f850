/** Hand-overs through an embedded node on PostgreSQL, compared with a job table. */
import { thousands } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { compareRates, onPostgres } from './sides.ts'

export const ticketRows: readonly Row[] = [1, 64].flatMap((inFlight) =>
  [0, 1_000, 10_000].map(
    (backlog): Row => ({
      name: `tickets-${inFlight}-backlog-${backlog}`,
      what: `hand-overs per second, ${inFlight} in flight, ${thousands(backlog)} outstanding`,
      against: 'an INSERT and a DELETE in PostgreSQL',
      atLeast: inFlight > 1 ? 0.7 : 0.2,
      measure: (options) => measure(inFlight, backlog, options),
    }),
  ),
)

function measure(inFlight: number, backlog: number, options: MeasureOptions): Promise<Finding> {
  const workload = { names: 'new', inFlight, backlog } as const
  const theirs = onPostgres({ ...workload, system: 'job-table', connections: inFlight })
  return compareRates(onPostgres({ ...workload, system: 'tickets' }), theirs, options)
}
