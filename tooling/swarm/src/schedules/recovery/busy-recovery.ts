/**
 * Load must not starve a recovery. The first round measures a baseline; in the second a client saturates a
 * survivor.
 */
import type { Millis } from '@holdfast/primitives'
import type { WorldNode } from '../../base/world-node.ts'
import { missingRecovery } from '../../world/conditions.ts'
import { NO_CUTS_MS } from '../../world/options.ts'
import type { World } from '../../world/world.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { hasMember, inRounds, type Stage } from '../script/stage.ts'

const HELD = 50
/** Each chunk of a recovery step takes this long, and the client makes `CALLS_PER_CHUNK` calls meanwhile. */
const CHUNK_MS = 1
const CALLS_PER_CHUNK = 12
const SLOWER_MAX = 3

/** How long the survivor has needed for its transfers in the first round. */
const quietMsOf = new WeakMap<World, Millis>()

export const busyRecovery: Schedule = inRounds({
  name: 'busy-recovery',
  prepare: (options) => ({
    ...staged(options, voters(3)),
    clients: options.clients.slice(0, 4),
    portion: 1,
    timerLateMs: CHUNK_MS,
    tokensPerView: 2 ** 27,
    connectionMs: NO_CUTS_MS,
    faultMs: 13 * options.timing.promiseMs,
  }),
  lengthInLeases: 5,
  round(stage) {
    if (stage.world.counts.rounds > 2) return
    const [survivor, dying] = [stage.node('n1'), stage.node('n3')]
    const client = openClient(stage, survivor)
    client.take(HELD)
    stage.when(
      () => client.granted() === HELD && missingRecovery(stage.others()) === undefined,
      () => {
        dying.crash()
        stage.when(
          () => !hasMember(survivor, dying),
          () => measure(stage, survivor, client),
        )
      },
    )
  },
})

function measure(stage: Stage, survivor: WorldNode, client: BusyClient): void {
  const { world } = stage
  const [since, quietMs] = [world.simulation.now, quietMsOf.get(world)]
  const poll = (): void => {
    const tookMs = world.simulation.now - since
    if (survivor.machine?.recovery.deadline() === undefined) {
      quietMsOf.set(world, tookMs)
      client.close()
      return
    }
    if (quietMs !== undefined && tookMs > SLOWER_MAX * quietMs) {
      const times = `${Math.round(tookMs)} ms under load, and ${Math.round(quietMs)} ms without`
      const sentence = `the recovery of ${survivor.name} takes more than ${times}`
      world.report({ kind: 'slow-recovery', checker: 'progress', sentence })
    }
    if (quietMs !== undefined) client.take(CALLS_PER_CHUNK)
    stage.after(CHUNK_MS, poll)
  }
  poll()
}

/** Takes locks, each on a new name, and keeps them. */
interface BusyClient {
  take(count: number): void
  granted(): number
  close(): void
}

function openClient(stage: Stage, node: WorldNode): BusyClient {
  const { world, random, promiseMs } = stage
  const [space = 'a'] = world.options.workload.spaces
  const full = { mode: 'EX', noQueue: false, useValue: true, notify: false } as const
  // Compact locks join a table that the transfers are still reading.
  const load = world.options.seed % 2 === 0 ? full : { ...full, useValue: false, alone: true }
  let [last, granted] = [0, 0]
  const connection = world.connect(node, 'busy', random, {
    onEvent(event) {
      if (event.kind === 'completion' && event.outcome === 'granted') granted += 1
    },
    onExpired: () => undefined,
    onCut: () => undefined,
  })
  const ping = (): void => {
    connection.call({ kind: 'ping', call: 0, sent: 0 })
    stage.after(promiseMs / 8, ping)
  }
  ping()
  const close = (): void => connection.cut(0)
  stage.atEnd(close)
  return {
    close,
    granted: () => granted,
    take(count) {
      for (const end = last + count; last < end; last += 1) {
        const resource = { space, name: `busy-${connection.session}-${last}` }
        const terms = last < HELD ? full : load
        connection.call({ kind: 'request', call: last + 1, lock: last + 1, resource, ...terms })
      }
    },
  }
}
