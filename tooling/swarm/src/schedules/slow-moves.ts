import { drain } from '../faults/drain.ts'
import type { WorldNode } from '../world-node.ts'
import { type Schedule, staged, voters } from './schedule.ts'
import { inRounds, type Stage } from './stage.ts'

/**
 * An operator drains a node, so its clients move their locks. Meanwhile the lock messages of one node are lost for longer
 * than a promise.
 */
export const slowMoves: Schedule = inRounds({
  name: 'slow-moves',
  prepare: (options) => ({
    ...staged(options, voters(3)),
    workload: { ...options.workload, holdMs: 2 * options.timing.promiseMs, hotShare: 90 },
  }),
  promises: 5,
  round(stage, leader) {
    const { random, world } = stage
    const resume = drain(world, random)
    if (resume !== undefined) stage.atEnd(resume)
    const drained = () => leader.machine?.view?.members.find((member) => member.drained)?.node
    stage.when(
      () => drained() !== undefined,
      () => loseMessages(stage, stage.node(drained() ?? '')),
    )
  },
})

function loseMessages(stage: Stage, drained: WorldNode): void {
  const { promiseMs, random, world } = stage
  const healsAt = world.simulation.now + promiseMs * random.pick([1.2, 2, 3])
  stage.loseLink(random.pick([drained, ...stage.others()]), () => world.simulation.now > healsAt)
}
