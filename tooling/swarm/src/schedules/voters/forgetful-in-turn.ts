import type { WorldNode } from '../../base/world-node.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/**
 * Nodes without persistent state restart one after the other, so fast that none has regained its vote when
 * the next one restarts.
 */
export const forgetfulInTurn: Schedule = inRounds({
  name: 'forgetful-in-turn',
  prepare: (options) => ({ ...staged(options, voters(3)), inMemory: ['n1', 'n2', 'n3'] }),
  lengthInLeases: 12,
  round(stage) {
    const { promiseMs, random, world } = stage
    const { heartbeatMs } = world.options.timing
    const restart = (node: WorldNode): void => {
      node.crash()
      node.start()
    }
    // Each node has learned of the cluster before the next one restarts and forgets it.
    const gapMs = heartbeatMs + promiseMs * random.pick([0, 0.1, 0.5, 1])
    for (const [turn, node] of world.nodes.entries()) {
      stage.after(turn * gapMs, () => restart(node))
    }
  },
})
