import { cutBetween } from '@holdfast/simulator'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { epochOf, inRounds } from '../script/stage.ts'

/**
 * Of three voters, the first leads and the second is partitioned from it. The third accepts a view, which
 * decides it, and restarts at that moment. Its persisted Paxos state must keep it from giving the second
 * voter an answer that contradicts the one it gave the first.
 */
export const acceptorRestarts: Schedule = inRounds({
  name: 'acceptor-restarts',
  prepare: (options) => staged(options, voters(3)),
  lengthInLeases: 7,
  round(stage, leader) {
    const [far, acceptor] = stage.others(leader)
    if (far === undefined || acceptor === undefined) return
    const epoch = epochOf(leader)
    stage.install(cutBetween([leader.name], [far.name]))
    stage.lose(['commit', 'view', 'activate'], { from: leader })
    stage.when(
      () => epochOf(leader) > epoch,
      () => {
        stage.isolate(leader)
        stage.restart(acceptor)
      },
    )
  },
})
