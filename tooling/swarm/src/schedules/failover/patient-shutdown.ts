import { drawWithin } from '@holdfast/simulator'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/** A node stops with a time limit. For a while, or beyond that limit, its clients can dial no other node. */
export const patientShutdown: Schedule = inRounds({
  name: 'patient-shutdown',
  prepare(options) {
    const { drainMs: _, ...nodeLimits } = options.nodeLimits
    return { ...staged(options, voters(3)), nodeLimits }
  },
  lengthInLeases: 6,
  round(stage) {
    const { world, random, promiseMs } = stage
    const node = random.pick(world.nodes)
    for (const other of stage.others(node)) stage.abandon(other)
    // The node keeps the last 2 s in reserve.
    node.give({ kind: 'leave', withinMs: 2_000 + 3 * promiseMs })
    stage.after(drawWithin(random, 5 * promiseMs), () => world.abandoned.clear())
    for (const { client } of world.workingClients)
      if (random.chance(1, 3))
        stage.after(drawWithin(random, 3 * promiseMs), () => client.hang(promiseMs))
  },
})
