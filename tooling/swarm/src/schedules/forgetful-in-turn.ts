import type { SwarmOptions } from '../options.ts'
import type { WorldNode } from '../world-node.ts'
import { type Schedule, staged, voters } from './schedule.ts'
import { inRounds } from './stage.ts'

/**
 * Nodes without a record restart one after the other, so fast that none has got its vote back when the next one
 * restarts. In every other world the third node has a disk, and has only joined the cluster.
 */
export const forgetfulInTurn: Schedule = inRounds({
  name: 'forgetful-in-turn',
  prepare: (options) => (options.seed % 2 === 0 ? withLateDisk(options) : withoutDisks(options)),
  promises: 12,
  round(stage) {
    const { promiseMs, random, world } = stage
    const late = world.nodes.find((node) => node.starts === 0)
    if (late !== undefined) return late.start()
    const { heartbeatMs } = world.options.timing
    const restart = (node: WorldNode): void => {
      node.crash()
      node.start()
    }
    // Each node has heard of the cluster before the next one restarts and forgets it.
    const gapMs = heartbeatMs + promiseMs * random.pick([0, 0.1, 0.5, 1])
    for (const [turn, node] of world.nodes.entries()) {
      stage.after(turn * gapMs, () => restart(node))
    }
  },
})

function withoutDisks(options: SwarmOptions): SwarmOptions {
  return { ...staged(options, voters(3)), inMemory: ['n1', 'n2', 'n3'] }
}

function withLateDisk(options: SwarmOptions): SwarmOptions {
  const world = staged(options, [...voters(2), { name: 'n3', votes: 1, late: true }])
  // The late node joins in the first round.
  return { ...world, inMemory: ['n1', 'n2'], faultMs: 25 * options.timing.promiseMs }
}
