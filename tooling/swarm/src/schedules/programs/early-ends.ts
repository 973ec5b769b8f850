/** Starts that end early, and a second cluster on the machine. Neither may cost a ticket, a marker or an orphan. */
import type { Millis } from '@holdfast/primitives'
import type { WorldNode } from '../../base/world-node.ts'
import { Violation } from '../../checkers/checker.ts'
import { restartGracefully } from '../../faults/absences.ts'
import { Neighbour } from '../../world/store/neighbour.ts'
import type { World } from '../../world/world.ts'
import { withFailoverClients } from '../failover/failovers.ts'
import type { Schedule } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'
import { restartsAlone } from '../sessions/restarts-alone.ts'
import { stagedOnStore } from '../store/store-worlds.ts'

/** A sole voter has begun to serve by then. */
const START_MS: Millis = 800

type Ending = (stage: Stage, node: WorldNode, inMs: Millis) => void

const refusedTiming: Ending = ({ world }, node) => {
  const { timing } = world.options
  world.givenTimings.set(node.name, { ...timing, promiseMs: 2 * timing.promiseMs })
}

const killed: Ending = ({ after }, node, inMs) => after(inMs, () => node.crash())

const stopped: Ending = ({ after, world }, node, inMs) =>
  after(inMs, () => restartGracefully(world, node))

const fullDisk: Ending = (stage, node, inMs) => {
  const { disk } = stage.world.options
  stage.after(inMs / 2, () => node.disk.setBehaviour({ ...disk, failurePerMille: 1_000 }))
  stopped(stage, node, inMs)
}

/** The start takes longer than the wait for the saved sessions. */
const frozen: Ending = (stage, node, inMs) => {
  const { restartMs } = stage.world.options.nodeLimits
  stage.after(1, () => node.pause())
  stage.after(restartMs + 1, () => node.resume({ tick: 'before' }))
  stage.random.pick([killed, stopped])(stage, node, restartMs + 2 + inMs)
}

/** Once the node is down, so many of its starts end early. */
function endEarly(
  stage: Stage,
  node: WorldNode,
  endings: readonly Ending[],
  then: () => void,
): void {
  const { world, random, promiseMs } = stage
  const next = (left: number): void =>
    stage.when(
      () => node.state === 'down',
      () => {
        node.disk.setBehaviour(world.options.disk)
        world.givenTimings.set(node.name, world.options.timing)
        const spanMs = random.pick([
          START_MS,
          START_MS + world.options.nodeLimits.restartMs + promiseMs,
        ])
        if (left > 0) random.pick(endings)(stage, node, 1 + random.below(Math.ceil(spanMs)))
        node.start()
        if (left > 0) next(left - 1)
        else then()
      },
    )
  stage.abandon(node)
  stage.atEnd(() => node.disk.setBehaviour(world.options.disk))
  stage.atEnd(() => node.resume({ tick: 'before' }))
  next(1 + random.below(3))
}

/** A single node saves. No remote program reaches the next starts, so each saved orphan must come back. */
const alone = inRounds({
  name: 'early-ends-alone',
  prepare: (options) => ({
    ...restartsAlone.prepare(options),
    reservations: 'kept',
    sharesPort: options.seed % 3 === 0,
  }),
  lengthInLeases: 40,
  round(stage, node) {
    const { world, promiseMs } = stage
    if (world.counts.rounds > 1) return
    const isDown = (): boolean => node.state === 'down'
    const endings = [refusedTiming, killed, killed, stopped, fullDisk, frozen]
    stage.after(3 * promiseMs, () => node.give({ kind: 'leave' }))
    stage.when(isDown, () => {
      const saved = orphansIn(node.disk.record)
      // No cut keeps an embedded program from adopting one. The orphans beside it may then be back as placeholders.
      let wasReached = false
      stage.when(
        () => (node.machine?.sessionCount ?? 0) > 0 && node.state === 'running',
        () => {
          wasReached = true
        },
      )
      const cut = (): void => {
        if (world.abandoned.has(node.name)) stage.after(promiseMs / 2, cut)
        world.clientsCutUntil = world.simulation.now + promiseMs
      }
      endEarly(stage, node, endings, () =>
        stage.when(
          () => node.machine?.isSynced === true && node.machine.recovery.describe() === undefined,
          () => {
            world.abandoned.delete(node.name)
            const left = node.machine?.engine.held().length ?? 0
            if (left < saved && !wasReached)
              throw new Violation('programs', `${left} of ${saved} orphans are left`)
          },
        ),
      )
      cut()
    })
  },
})

/** With the persistent locks of the saved sessions. */
function orphansIn(record: unknown): number {
  const programs: readonly Record<string, unknown[]>[] = Object(record).saved?.orphans ?? []
  return programs.flatMap(({ locks = [], bequests = [] }) => [...locks, ...bequests]).length
}

/** The starts of one voter end early, or those of all nodes on a store. */
const inCluster = inRounds({
  name: 'early-ends',
  logsFaults: true,
  prepare: (options) => ({
    ...(options.seed % 4 === 0
      ? withFailoverClients(options)
      : stagedOnStore(options, options.seed % 4, 0, {
          sharesMachine: options.seed % 3 > 0,
          keepsPods: true,
          hasTimeline: true,
        })),
    reservations: 'kept',
  }),
  lengthInLeases: 12,
  round(stage, leader) {
    const isOnStore = stage.world.options.store !== undefined
    const endings = isOnStore ? [killed, stopped] : [refusedTiming, killed, stopped, fullDisk]
    stage.after(2 * stage.promiseMs, () => {
      for (const node of isOnStore ? stage.others() : [leader]) {
        restartGracefully(stage.world, node)
        endEarly(stage, node, endings, () => undefined)
      }
    })
  },
})

const neighbours = new WeakMap<World, Neighbour>()

/** All nodes stop or crash, and start again, while the other cluster does the same. */
const withNeighbour = inRounds({
  name: 'two-clusters',
  logsFaults: true,
  prepare: (options) => ({
    ...stagedOnStore(options, 1 + (options.seed % 2), 0, {
      sharesMachine: true,
      hasNeighbour: true,
      hasTimeline: true,
    }),
    reservations: 'kept',
  }),
  lengthInLeases: 6,
  round(stage) {
    const { world, random, promiseMs } = stage
    const neighbour = neighbours.get(world) ?? new Neighbour(world)
    neighbours.set(world, neighbour)
    stage.after(random.below(Math.ceil(3 * promiseMs)), () => neighbour.start())
    if (random.chance(1, 2)) stage.after(5 * promiseMs, () => neighbour.leave())
    stage.after(2 * promiseMs, () => {
      for (const node of stage.others()) {
        if (random.chance(1, 2)) node.crash()
        else restartGracefully(world, node)
      }
    })
  },
})

/** A single node restarts, and then has a fault while its slow disk removes a restored orphan. */
function inRemoval(name: string, writeInLeases: number, fault: Ending): Schedule {
  return inRounds({
    name,
    prepare(options) {
      const { mayLose, ...world } = restartsAlone.prepare(options)
      return {
        ...world,
        ...(mayLose && writeInLeases < 1 && { mayLose }),
        reservations: 'kept',
      }
    },
    lengthInLeases: 8,
    round(stage, node) {
      const { world, promiseMs } = stage
      if (world.counts.rounds % 2 === 1) {
        stage.after(6 * promiseMs, () => node.give({ kind: 'leave' }))
        return
      }
      const latency = { kind: 'constant', ms: writeInLeases * promiseMs } as const
      node.disk.setBehaviour({ latency, failurePerMille: 0 })
      stage.atEnd(() => node.disk.setBehaviour(world.options.disk))
      stage.when(
        () => isRemoving(world, node),
        () => fault(stage, node, promiseMs / 5),
      )
    },
  })
}

function isRemoving(world: World, node: WorldNode): boolean {
  const next = world.lastWrites.get(node.name)
  return next !== undefined && orphansIn(next) < orphansIn(node.disk.record)
}

export const earlyEnds: readonly Schedule[] = [
  alone,
  inCluster,
  withNeighbour,
  inRemoval('killed-in-removal-alone', 1 / 4, ({ after, restart }, node, inMs) =>
    after(inMs, () => restart(node)),
  ),
  // The write outlasts the node's lease. Only a restart ends the backlog of the disk with the round.
  inRemoval('stalled-in-removal-alone', 2, ({ atEnd }, node) => atEnd(() => node.crash())),
]
