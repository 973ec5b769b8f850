/**
 * Disaster recovery: more disks are lost than a cluster tolerates, and an operator steps in. Fencing tokens
 * must keep increasing.
 */
import { foundAnew } from '@holdfast/membership'
import type { Millis } from '@holdfast/primitives'
import { isolate } from '@holdfast/simulator'
import type { WorldNode } from '../../base/world-node.ts'
import { changeTiming } from '../../faults/admin-commands.ts'
import { eraOfWorld } from '../../world/node-program.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'

/**
 * Two of three machines are gone, and the operator bootstraps the cluster again from the third. They come
 * back with empty data directories, or one of them with its old one.
 */
export const majorityLost: Schedule = inRounds({
  name: 'majority-lost',
  prepare: (options) => ({ ...staged(options, voters(3)), joinsLater: true }),
  lengthInLeases: 8,
  round(stage) {
    const { promiseMs, random, world } = stage
    const survivor = random.pick(world.nodes)
    const lost = stage.others(survivor)
    for (const node of world.nodes) node.crash()
    for (const node of lost.slice(random.below(2))) node.disk.record = undefined
    bootstrapFromSurvivor(stage, survivor, promiseMs)
    stage.expectService(4 * promiseMs, [survivor])
    stage.after(4 * promiseMs + 1, () => {
      for (const node of lost) node.start()
    })
  },
})

function bootstrapFromSurvivor(
  { random, world }: Stage,
  survivor: WorldNode,
  promiseMsMax: Millis,
): void {
  const founded = eraOfWorld(world.options, world.simulation.now)
  const { record } = survivor.disk
  const anew = foundAnew({ record, clusterId: random.hex16(), founded, promiseMsMax })
  if (anew.kind === 'refused') throw new Error(anew.reason)
  survivor.disk.record = anew.record
  survivor.start()
}

/** The factor by which the lease duration grows. */
const LONGER = 4

/** The survivor was down while the others agreed on longer leases. Their clients still hold such leases. */
export const survivorMissedOrder: Schedule = inRounds({
  name: 'survivor-missed-order',
  prepare: (options) => ({
    ...staged(options, voters(3)),
    joinsLater: true,
    nodeLimits: { ...options.nodeLimits, sessionLeaseMs: LONGER * options.timing.promiseMs },
    faultMs: 14 * options.timing.promiseMs,
  }),
  lengthInLeases: 14,
  round(stage, leader) {
    const { promiseMs, random, world } = stage
    const [survivor] = stage.others(leader)
    if (survivor === undefined || world.counts.rounds > 1) return
    survivor.crash()
    changeTiming(world, random, { ...world.options.timing, promiseMs: LONGER * promiseMs })
    stage.after(4 * promiseMs, () => {
      for (const node of stage.others(survivor)) {
        node.crash()
        node.disk.record = undefined
      }
      bootstrapFromSurvivor(stage, survivor, LONGER * promiseMs)
      restoreTimingWhenActive(stage, survivor)
    })
  },
})

/** The rest of a world counts on the timing of its options. */
function restoreTimingWhenActive(stage: Stage, node: WorldNode): void {
  const { random, world } = stage
  stage.when(
    () => node.machine?.membership.mayTakeOver(node.localNow()) === true,
    () => changeTiming(world, random, world.options.timing),
  )
}

/**
 * The bootstrap node has lost its disk, and has waited out `listenMs` behind a partition. Then the others
 * lose their disks and restart at once, while their clients' leases are still valid.
 */
export const founderForgetsFirst: Schedule = inRounds({
  name: 'founder-forgets-first',
  prepare: (options) => ({
    ...staged(options, voters(3)),
    listenMs: options.timing.promiseMs,
    // As in the script below.
    tokensPerView: 2_000,
  }),
  lengthInLeases: 9,
  round(stage) {
    const { promiseMs, world } = stage
    if (world.counts.rounds > 1) return
    const bootstrapNode = stage.node('n1')
    const reinstall = (node: WorldNode): void => {
      stage.restart(node)
      node.disk.record = undefined
      world.givenTimings.set(node.name, world.options.timing)
    }
    const heal = world.simulation.network.install(isolate(bootstrapNode.name))
    reinstall(bootstrapNode)
    stage.after(4 * promiseMs, () => {
      for (const node of stage.others(bootstrapNode)) reinstall(node)
      world.forgetEpochs()
      stage.after(promiseMs / 10, () => {
        heal()
        world.reconnectPeers()
      })
    })
  },
})

/** All machines are reinstalled, or restored from backups of the same moment, so epochs repeat. */
export const allDisksForget: Schedule = inRounds({
  name: 'all-disks-forget',
  prepare: (options) => ({
    ...staged(options, voters(3)),
    // The wall clock stays ahead of the views only while there are fewer than eight per second.
    tokensPerView: 2_000,
    faultMs: 14 * options.timing.promiseMs,
  }),
  lengthInLeases: 7,
  round(stage) {
    const { promiseMs, random, world } = stage
    const isRestored = random.chance(1, 2)
    const backups = world.nodes.map(({ disk }) => (isRestored ? disk.record : undefined))
    // A last round could end while clients still hold leases that the nodes have forgotten.
    if (world.counts.rounds > 1) return
    stage.restart(random.pick(world.nodes))
    stage.after(4 * promiseMs, () => {
      for (const [at, node] of world.nodes.entries()) {
        node.crash()
        node.disk.record = backups[at]
        world.givenTimings.set(node.name, world.options.timing)
      }
      world.forgetEpochs()
    })
  },
})
