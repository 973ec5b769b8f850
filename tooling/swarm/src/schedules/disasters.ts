/** The loss of more disks than a cluster can bear, and what an operator does then. Fencing tokens must go on rising. */
import { foundAnew } from '@holdfast/membership'
import { eraOfWorld } from '../node-program.ts'
import { type Schedule, staged, voters } from './schedule.ts'
import { inRounds } from './stage.ts'

/**
 * Two of three machines are gone, and the operator founds the cluster anew from the third. They come back with empty
 * folders, or one of them with its old folder.
 */
export const majorityLost: Schedule = inRounds({
  name: 'majority-lost',
  prepare: (options) => ({ ...staged(options, voters(3)), joinsLater: true }),
  promises: 8,
  round(stage) {
    const { promiseMs, random, world } = stage
    const survivor = random.pick(world.nodes)
    const lost = stage.others(survivor)
    for (const node of world.nodes) node.crash()
    for (const node of lost.slice(random.below(2))) node.disk.record = undefined
    const founded = eraOfWorld(world.options, world.simulation.now)
    const anew = foundAnew({ record: survivor.disk.record, clusterId: random.hex16(), founded })
    if (anew.kind === 'refused') throw new Error(anew.reason)
    survivor.disk.record = anew.record
    survivor.start()
    stage.expectService(4 * promiseMs, [survivor])
    stage.after(4 * promiseMs + 1, () => {
      for (const node of lost) node.start()
    })
  },
})

/** All machines are installed anew, or restored from backups of one moment. So the epochs come a second time. */
export const allDisksForget: Schedule = inRounds({
  name: 'all-disks-forget',
  prepare: (options) => ({
    ...staged(options, voters(3)),
    // The time of day stays ahead of the views only while there are fewer than eight a second.
    tokensPerView: 2_000,
    faultMs: 14 * options.timing.promiseMs,
  }),
  promises: 7,
  round(stage) {
    const { promiseMs, random, world } = stage
    const isRestored = random.chance(1, 2)
    const backups = world.nodes.map(({ disk }) => (isRestored ? disk.record : undefined))
    // A last round could end while clients still trust the nodes that have forgotten their promises.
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
