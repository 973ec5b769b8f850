/** Session failovers that do not end normally. None may produce two holders, or block the cluster. */

import type { WorldNode } from '../../base/world-node.ts'
import { missingRecovery } from '../../world/conditions.ts'
import { NO_CUTS_MS } from '../../world/options.ts'
import { Holder } from '../script/holder.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'
import { once } from '../store/store-failovers.ts'
import { withFrequentFailovers } from './failover-races.ts'
import { delayLink } from './failovers.ts'

/** As `limits.md` states it. */
const FAILOVER_MS_MAX = 60_000
/** How often a script polls for clients in failover, ms. */
const POLL_MS = 2

/**
 * All clients run on the machines of their nodes. One node is partitioned from its peers, and grants until
 * its lease expires.
 */
export const nodeLeftBehind: Schedule = inRounds({
  name: 'node-left-behind',
  logsFaults: true,
  prepare(options) {
    const world = withFrequentFailovers(options)
    const names = { spaces: ['a'], hotNames: 2, hotShare: 100, modes: ['EX'] as const }
    return { ...world, sessions: 'near', workload: { ...world.workload, ...names } }
  },
  takesGrace: true,
  lengthInLeases: 4,
  round(stage) {
    const { promiseMs, random } = stage
    stage.after(promiseMs + random.below(promiseMs), () =>
      stage.isolate(random.pick(stage.others())),
    )
  },
})

/** Clients close their sessions while their failovers wait for a member. A node dies before or after that. */
export const clientsCloseInFailovers: Schedule = inRounds({
  name: 'clients-close-in-failovers',
  logsFaults: true,
  prepare: withFrequentFailovers,
  takesGrace: true,
  lengthInLeases: 4,
  round(stage) {
    const { promiseMs, random } = stage
    closeInFailover(stage)
    stage.after(random.below(2 * promiseMs), () => delayLink(stage))
    stage.after(random.below(3 * promiseMs), () => random.pick(stage.others()).crash())
  },
})

/** A client attaches during a recovery, and dies before its `confirm`. The recovery waits for that route only until its poll has ended. */
export const attachedAndDead: Schedule = once(
  'attached-and-dead',
  6,
  (options) => staged({ ...options, clients: [], clientLatencyMs: 2 }, voters(3)),
  (stage, first) => {
    const { promiseMs, world } = stage
    const [second, lost] = stage.others(first) as [WorldNode, WorldNode]
    const holder = new Holder(stage, first, 'x')
    stage.after(promiseMs, () => {
      const { sessions } = world.counts
      lost.crash()
      holder.failOverTo(second)
      stage.when(
        () => world.counts.sessions > sessions,
        () => {
          holder.client.crash(undefined)
          stage.expectRecovery(4 * promiseMs, () => missingRecovery([first, second]))
        },
      )
    })
  },
)

/** A client pings on, but never ends its replay. The recovery waits for its last lease, and not for the minute of a ban. */
export const replayStalls: Schedule = once(
  'replay-stalls',
  12,
  (options) => staged({ ...options, clients: [], clientLatencyMs: 2 }, voters(3)),
  (stage, lost) => {
    const { promiseMs, world } = stage
    const holder = new Holder(stage, lost, 'x', { stallsReplays: true })
    stage.after(promiseMs, () => {
      holder.nodes = stage.others(lost)
      stage.abandon(lost)
      lost.crash()
      // A client that begins again and again meets the ban.
      stage.when(
        () => holder.client.isFailingOver,
        () => {
          holder.nodes = []
        },
      )
      const withinMs = 4 * promiseMs + 2 * (world.options.timeoutMs ?? 0)
      stage.expectRecovery(withinMs, () => missingRecovery(stage.others(lost)))
    })
  },
)

/** A new client dials a partitioned node whose lease runs out. It must get none there, so that it tries the next node. */
export const lateFirstLease: Schedule = once(
  'late-first-lease',
  4,
  (options) => staged({ ...options, clients: [], clientLatencyMs: 2 }, voters(3)),
  (stage, node) => {
    const { promiseMs, random } = stage
    stage.after(promiseMs, () => stage.isolate(node))
    stage.after(promiseMs * 1.5 + random.below(promiseMs / 4), () => {
      const { client } = new Holder(stage, node, undefined)
      stage.expect(promiseMs / 10, () =>
        client.trusted ? `${client.name} has a lease that is too short for a failover` : undefined,
      )
    })
  },
)

function closeInFailover(stage: Stage): void {
  const { world, random } = stage
  for (const { client } of world.workingClients)
    if (client.isFailingOver && random.chance(1, 20)) client.later(0, () => client.close())
  stage.after(POLL_MS, () => closeInFailover(stage))
}

/**
 * A proxy breaks each connection of one client in mid-failover. Then a node dies, and its resources must
 * become available again.
 */
export const failoverNeverEnds: Schedule = {
  name: 'failover-never-ends',
  prepare(options) {
    const world = withFrequentFailovers(options)
    const { promiseMs } = world.timing
    // The world is long, so its clients are few and slow.
    const workload = { ...world.workload, thinkMs: promiseMs, holdMs: 8 * promiseMs }
    const faultMs = FAILOVER_MS_MAX + 2 * world.boundMs
    const clients = world.clients.slice(0, 3)
    return {
      ...world,
      clients,
      workload,
      faultMs,
      connectionMs: NO_CUTS_MS,
      tokensPerView: 2 ** 27,
    }
  },
  run: (world, random) =>
    inRounds({
      ...failoverNeverEnds,
      lengthInLeases: world.options.faultMs / world.options.timing.promiseMs,
      round: holdUpRecovery,
    }).run(world, random),
}

function holdUpRecovery(stage: Stage): void {
  const { world, random, promiseMs } = stage
  const findHolder = () =>
    world.workingClients.find(({ client }) =>
      [...client.locks.values()].some((lock) => lock.granted !== undefined && !lock.unlocking),
    )?.client
  stage.when(
    () => findHolder() !== undefined,
    () => {
      const client = findHolder()
      client?.breakFailovers(true)
      stage.atEnd(() => client?.breakFailovers(false))
      const dying = random.pick(stage.others())
      stage.after(promiseMs, () => dying.crash())
      stage.expectRecovery(FAILOVER_MS_MAX + world.options.boundMs, () =>
        missingRecovery(stage.others(dying)),
      )
    },
  )
}
