import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/**
 * A member is partitioned. It receives only the lease grants (`support` messages) that voters send to other
 * members.
 */
export const supportGoesAstray: Schedule = inRounds({
  name: 'support-goes-astray',
  prepare: (options) => staged(options, voters(3)),
  lengthInLeases: 5,
  round(stage, leader) {
    const { promiseMs, random } = stage
    const member = random.pick(stage.others(leader))
    stage.misdeliver(['support'], { to: member, lateMs: promiseMs * random.pick([0.1, 0.5]) })
    stage.isolate(member)
  },
})
