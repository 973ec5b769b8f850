/** Changes the options of a world, so that programs take the place of the virtual clients. */
import { TIMING_DEFAULT } from '@holdfast/membership'
import { createRandom } from '@holdfast/primitives'
import type { SwarmOptions } from '../world/options.ts'

/** The scripts that worlds with programs run round-robin. `undefined` stands for random faults. */
const SCRIPTS = [
  undefined,
  'rolling-restarts',
  'slow-failovers',
  undefined,
  'one-node-fails',
  'next-node-fails',
  'broken-failovers',
  'upgraded-alone',
  'operator-revokes',
  'killed-alone',
  'all-crash-in-grace',
  'node-left-behind',
  'clients-close-in-failovers',
  'rights-in-restarts',
  'rights-in-faults',
  'tickets-in-restarts',
]

/** These share one turn. */
const WITH_TICKETS = [
  'tickets-in-restarts',
  'tickets-in-failures',
  'tickets-in-outages',
  'tickets-on-a-standby',
  'tickets-in-upgrades',
  'tickets-and-a-joiner',
  'tickets-and-a-laggard',
  'tickets-alone',
  'tickets-killed-alone',
  'tickets-joined-alone',
  'ticket-table-fails',
  'ticket-table-limited',
  'ticket-table-lags',
  'ticket-table-repaired',
  'early-ends-alone',
  'early-ends',
  'killed-in-removal-alone',
  'stalled-in-removal-alone',
  'two-clusters',
  'tickets-in-power-cuts',
  'tickets-with-former-voters',
]

/** So do these. */
const WITH_OUTAGES = [
  'all-crash-in-grace',
  'holder-paused',
  'holder-cut-off',
  'network-down',
  'node-dies-in-pause',
  'restarts-in-pause',
  'call-in-failover',
  'crash-loop',
]

/** And these. */
const WITH_REPLICAS = [
  'upgraded-alone',
  'thread-ends',
  'threads-in-faults',
  'busy-replicas',
  'busy-replicas-in-faults',
]

/** These share the turns of random faults. */
const WITH_TASKS = [undefined, undefined, undefined, 'tasks-in-faults', 'tasks-in-restarts']

/** All scripts that a seed with programs may draw. */
export const sharedScripts: readonly string[] = [
  ...SCRIPTS,
  ...WITH_TICKETS,
  ...WITH_OUTAGES,
  ...WITH_REPLICAS,
  ...WITH_TASKS,
].filter((name) => name !== undefined)

export function scriptForPrograms(seed: number): string | undefined {
  const script = SCRIPTS[seed % SCRIPTS.length]
  if (script === undefined) return WITH_TASKS[Math.floor(seed / SCRIPTS.length) % WITH_TASKS.length]
  if (script === WITH_OUTAGES[0])
    return WITH_OUTAGES[Math.floor(seed / SCRIPTS.length) % WITH_OUTAGES.length]
  if (script === WITH_REPLICAS[0])
    return WITH_REPLICAS[Math.floor(seed / SCRIPTS.length) % WITH_REPLICAS.length]
  if (script !== WITH_TICKETS[0]) return script
  return WITH_TICKETS[Math.floor(seed / SCRIPTS.length) % WITH_TICKETS.length]
}

/**
 * The client library's delays assume production timing. Node fencing is off, because it would have to stop
 * the programs.
 */
export function withPrograms(options: SwarmOptions): SwarmOptions {
  const random = createRandom(`${options.seed}/programs`)
  const { sessionLeaseMs, restartMs } = options.nodeLimits
  const drawnMs = random.pick([undefined, 500, 3_000])
  // A broken connection would be a second fault: it may use up the time for a failover, or leave a program
  // without the long lease that covers a restart.
  const isSecondFault = options.mayLose === 'no lock' || restartMs > 0
  const connectionMs = isSecondFault ? undefined : drawnMs
  return {
    ...options,
    clients: [],
    fencing: false,
    calm: false,
    clientLatencyMs: random.pick([0.2, 2, 20]),
    faults: options.faults.filter(({ name }) => !name.startsWith('client-')),
    nodeLimits: { sessionLeaseMs: Math.max(sessionLeaseMs, TIMING_DEFAULT.promiseMs), restartMs },
    ...(connectionMs === undefined ? {} : { connectionMs }),
  }
}
