import { type Schedule, staged, voters } from '../script/schedule.ts'
import { epochOf, inRounds } from '../script/stage.ts'

/**
 * The voters accept the leader's view. The leader installs it, and is partitioned before any other node
 * learns that the view is decided. The next leader must propose the same view again.
 */
export const leaderDiesAtCommit: Schedule = inRounds({
  name: 'leader-dies-at-commit',
  prepare: (options) => staged(options, voters(3)),
  lengthInLeases: 7,
  round(stage, leader) {
    const { random, world, promiseMs } = stage
    const epoch = epochOf(leader)
    stage.lose(['commit', 'view', 'activate'], { from: leader })
    // An early successor does not suspect the leader yet, so it would choose the same view anyway.
    const electionAt = world.simulation.now + random.pick([0, promiseMs])
    stage.lose(['pre-vote'], { until: () => world.simulation.now >= electionAt })
    random.pick(stage.others(leader)).give({ kind: 'leave' })
    stage.when(
      () => epochOf(leader) > epoch,
      () => stage.isolate(leader),
    )
  },
})
