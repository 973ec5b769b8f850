import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/**
 * Packets to a member are slow, and then the member's own packets are lost. So it still receives lease grants
 * (`support` messages) when they have nearly expired at the voters.
 */
export const supportComesLate: Schedule = inRounds({
  name: 'support-comes-late',
  prepare: (options) => staged(options, voters(3)),
  lengthInLeases: 5,
  round(stage, leader) {
    const { promiseMs, random } = stage
    const { name } = random.pick(stage.others(leader))
    const lateMs = promiseMs * random.pick([0.3, 0.5])
    stage.install(({ to }) => (to === name ? { delaysMs: [lateMs] } : 'pass'))
    stage.after(lateMs, () => stage.install(({ from }) => (from === name ? 'drop' : 'pass')))
  },
})
