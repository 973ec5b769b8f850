import type { Row } from '../measure/row.ts'
import { agentRows } from './agent.ts'
import { clientRows } from './client.ts'
import { coldRows } from './cold.ts'
import { consoleRows } from './console.ts'
import { contendedRows } from './contended.ts'
import { embeddedRows } from './embedded.ts'
import { eventLoopRows } from './event-loop-delay.ts'
import { fileRows } from './files.ts'
import { fleetRows } from './fleet.ts'
import { footprintRows } from './footprint.ts'
import { hopRows } from './hops.ts'
import { latencyRows } from './latency.ts'
import { memoryRows } from './memory.ts'
import { optionRows } from './options.ts'
import { reclaimRows } from './reclaim.ts'
import { recoveryRows } from './recovery.ts'
import { remoteRows } from './remote.ts'
import { replicaMemoryRows } from './replica-memory.ts'
import { replicaRows } from './replicas.ts'
import { rightsRows } from './rights.ts'
import { scaleRows } from './scale.ts'
import { semaphoreRows } from './semaphore.ts'
import { storeRows } from './store.ts'
import { stressRows } from './stress.ts'
import { ticketRows } from './tickets.ts'

/** The rows of `pnpm bench cluster`. Their nodes are daemons. */
const clusterRows: readonly Row[] = [
  ...optionRows,
  ...hopRows,
  ...latencyRows,
  ...contendedRows,
  ...semaphoreRows,
  ...footprintRows,
  ...recoveryRows,
]

/** Command-line names for groups of rows. */
export const groups: ReadonlyMap<string, readonly Row[]> = new Map([
  ['cluster', clusterRows],
  ['agent', agentRows],
  ['latency', latencyRows],
  ['semaphore', semaphoreRows],
  ['fleet', fleetRows],
  ['tickets', ticketRows],
])

/** All benchmarks, in table order. */
export const rows: readonly Row[] = [
  ...embeddedRows,
  ...clientRows,
  ...rightsRows,
  ...consoleRows,

  ...coldRows,
  ...remoteRows,
  ...storeRows,
  ...ticketRows,
  ...replicaRows,
  ...replicaMemoryRows,
  ...clusterRows,
  ...agentRows,
  ...memoryRows,
  ...scaleRows,
  ...fileRows,
  ...eventLoopRows,
  ...stressRows,
  ...reclaimRows,
  ...fleetRows,
]
