import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { createRandom } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { Clients } from '../client/clients.ts'
import { allFaults } from '../faults/all-faults.ts'
import type { Fault } from '../faults/fault.ts'
import { awaitHealthy, type Testbed } from '../faults/testbed.ts'
import { now } from '../history/event.ts'
import { openHistoryWriter } from '../history/history-writer.ts'
import { openStore } from '../store/store.ts'
import type { Arguments } from './args.ts'
import { startCluster } from './start-cluster.ts'

/** Timeout for a call that never completes, in ms. Ample even on a loaded host. */
const DRAIN_TIMEOUT_MS = 600_000

/** An injected fault, with its timestamps. */
export interface InjectedFault {
  readonly fault: string
  readonly proof: string
  readonly beganAt: number
  /** When the fault itself had ended. */
  readonly endedAt: number
  /** When the cluster was complete and all clients had written to the store. */
  readonly wellAt: number
  /** Nodes whose process ended by itself. */
  readonly restarted: readonly string[]
}

export interface RunOptions extends Arguments {
  /** The directory for histories and logs. */
  readonly folder: string
  /** Takes the progress of the run, line by line. */
  readonly print: (line: string) => void
  readonly onPlayed: (played: InjectedFault) => void
}

/** Starts a cluster and its clients, injects the faults, and then lets all calls finish. */
export async function run(options: RunOptions): Promise<void> {
  const random = createRandom(options.seed)
  const testbed = await build(options, random)
  const { clients } = testbed
  try {
    await awaitHealthy(testbed)
    await clients.start()
    await awaitHealthy(testbed)
    options.print(`${testbed.nodeSet.members.length} nodes serve ${clients.running.length} clients`)
    for (const fault of choose(options, random.fork('faults'))) {
      if (fault.isPossible?.(testbed) === false) continue
      options.onPlayed(await play(fault, testbed))
      await clients.keepUpToDate()
    }
  } finally {
    // The checkers find the calls that have not ended by then.
    await Promise.race([clients.rest(), delay(DRAIN_TIMEOUT_MS)])
  }
}

async function play(fault: Fault, testbed: Testbed): Promise<InjectedFault> {
  const beganAt = now()
  const proof = await fault.play(testbed)
  const endedAt = now()
  const restarted = await awaitHealthy(testbed)
  return { fault: fault.name, proof, beganAt, endedAt, wellAt: now(), restarted }
}

/** Returns each fault once. With `forMs`, returns random faults until that time is over. */
function* choose({ faults, forMs }: RunOptions, random: Random): Generator<Fault> {
  const chosen = allFaults.filter(({ name }) => faults.includes(name))
  if (forMs === undefined) return yield* chosen
  const endAt = now() + forMs
  for (let rest: Fault[] = []; now() < endAt;) {
    if (rest.length === 0) rest = [...chosen]
    yield* rest.splice(random.below(rest.length), 1)
  }
}

async function build(options: RunOptions, random: Random): Promise<Testbed> {
  const { folder, seed } = options
  const { nodeSet, network, certificate } = await startCluster(folder, options.nodes, random)
  const writeEvent = openHistoryWriter(join(folder, 'run.jsonl'))
  const socket = join(folder, 'store.socket')
  const store = await openStore(socket, writeEvent)
  const isDeaf = options.plant === 'deaf-client'
  const orders = { certificate, store: socket, seed, isDeaf }
  const clients = new Clients({ nodeSet, folder, writeEvent, orders })
  return { nodeSet, clients, network, store, random: random.fork('victims') }
}
