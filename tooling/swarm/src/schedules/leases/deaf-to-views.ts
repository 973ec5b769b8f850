import { cutBetween } from '@holdfast/simulator'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/**
 * A member cannot reach its leader and receives no new views, but still reaches the third voter. The member
 * is evicted. The third voter knows this, and must stop renewing the member's lease.
 */
export const deafToViews: Schedule = inRounds({
  name: 'deaf-to-views',
  prepare: (options) => staged(options, voters(3)),
  lengthInLeases: 3,
  round(stage, leader) {
    const { random } = stage
    const deaf = random.pick(stage.others(leader))
    stage.install(cutBetween([leader.name], [deaf.name]))
    stage.lose(['commit', 'view', 'activate', 'propose', 'prepare', 'join-answer'], {
      to: deaf,
    })
  },
})
