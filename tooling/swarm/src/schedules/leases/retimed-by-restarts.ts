import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/**
 * An operator restarts two of three nodes with a shorter lease duration in their options, instead of using
 * the admin command. Then the third node is partitioned. Its lease must not outlast the lease grants of the
 * two.
 */
export const retimedByRestarts: Schedule = inRounds({
  name: 'retimed-by-restarts',
  prepare: (options) => staged(options, voters(3)),
  lengthInLeases: 10,
  round(stage, leader) {
    const { promiseMs, random, world } = stage
    const shorter = { ...world.options.timing, promiseMs: Math.round(0.7 * promiseMs) }
    for (const [turn, node] of stage.others(leader).entries()) {
      stage.after(3 * turn * promiseMs, () => {
        world.givenTimings.set(node.name, shorter)
        stage.restart(node)
      })
    }
    stage.after(promiseMs * random.pick([3, 3.2, 6]), () => stage.isolate(leader))
  },
})
