/** Locks that need no other process: this node masters them, or the program has kept them. */
import { timeSides } from '../measure/baselines.ts'
import { sideBySide } from '../measure/compare.ts'
import { PAIRS_AT_ONCE } from '../measure/lanes.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { type Clients, startClients, withWarmUp } from './sides.ts'

export const embeddedRows: readonly Row[] = [
  {
    name: 'embedded',
    what: 'embedded node, master local, uncontended lock and unlock',
    against: 'async-mutex',
    atLeast: 1,
    measure: (options) => againstMutex({ system: 'own-node' }, options),
  },
  {
    name: 'kept',
    what: 'kept lock used again',
    against: 'async-mutex',
    atLeast: 5,
    measure: (options) => againstMutex({ system: 'own-node', options: { keep: true } }, options),
  },
]

/** Compares CPU time. The ratio is that of the rates. */
async function againstMutex(clients: Clients, { forMs }: MeasureOptions): Promise<Finding> {
  const timings = await timeSides(
    [
      (parts) => startClients(parts, clients, []),
      (parts) => startClients(parts, { system: 'mutex' }, []),
    ],
    { load: 'pairs', forMs },
  )
  const [ours = 0, theirs = 0] = timings.map(({ cpuUs, count }) => cpuUs / count / PAIRS_AT_ONCE)
  const finding = sideBySide(theirs / ours, `${ours.toFixed(2)} µs`, `${theirs.toFixed(2)} µs`)
  return withWarmUp(finding, ...timings)
}
