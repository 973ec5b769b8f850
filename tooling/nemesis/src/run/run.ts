import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { createRandom, type Random } from '@holdfast/primitives'
import { Clients } from '../client/clients.ts'
import type { Fault } from '../faults/fault.ts'
import { menu } from '../faults/menu.ts'
import { becomeWell, type Stage } from '../faults/stage.ts'
import { now } from '../history/event.ts'
import { openPen } from '../history/pen.ts'
import { openStore } from '../store/store.ts'
import type { Arguments } from './args.ts'
import { startCluster } from './start-cluster.ts'

/** Timeout for a call that never completes, in ms. Ample even on a loaded host. */
const REST_WITHIN_MS = 600_000

/** An injected fault, with its timestamps. */
export interface Played {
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
  readonly say: (line: string) => void
  readonly onPlayed: (played: Played) => void
}

/** Starts a cluster and its clients, injects the faults, and then lets all calls finish. */
export async function run(options: RunOptions): Promise<void> {
  const random = createRandom(options.seed)
  const stage = await build(options, random)
  const { clients } = stage
  try {
    await becomeWell(stage)
    await clients.start()
    await becomeWell(stage)
    options.say(`${stage.crew.members.length} nodes serve ${clients.running.length} clients`)
    for (const fault of choose(options, random.fork('faults'))) {
      if (fault.isPossible?.(stage) === false) continue
      options.onPlayed(await play(fault, stage))
      await clients.keepUpToDate()
    }
  } finally {
    // The checkers find the calls that have not ended by then.
    await Promise.race([clients.rest(), delay(REST_WITHIN_MS)])
  }
}

async function play(fault: Fault, stage: Stage): Promise<Played> {
  const beganAt = now()
  const proof = await fault.play(stage)
  const endedAt = now()
  const restarted = await becomeWell(stage)
  return { fault: fault.name, proof, beganAt, endedAt, wellAt: now(), restarted }
}

/** Returns each fault once. With `forMs`, returns random faults until that time is over. */
function* choose({ faults, forMs }: RunOptions, random: Random): Generator<Fault> {
  const chosen = menu.filter(({ name }) => faults.includes(name))
  if (forMs === undefined) return yield* chosen
  const endAt = now() + forMs
  for (let rest: Fault[] = []; now() < endAt; ) {
    if (rest.length === 0) rest = [...chosen]
    yield* rest.splice(random.below(rest.length), 1)
  }
}

async function build(options: RunOptions, random: Random): Promise<Stage> {
  const { folder, seed } = options
  const { crew, network, certificate } = await startCluster(folder, options.nodes, random)
  const pen = openPen(join(folder, 'run.jsonl'))
  const socket = join(folder, 'store.socket')
  const store = await openStore(socket, pen)
  const isDeaf = options.plant === 'deaf-client'
  const orders = { certificate, store: socket, seed, isDeaf }
  const clients = new Clients({ crew, folder, pen, orders })
  return { crew, clients, network, store, random: random.fork('victims') }
}
