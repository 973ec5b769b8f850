import { type Schedule, staged, voters } from '../script/schedule.ts'
import { hasMember, inRounds, isActiveWithout } from '../script/stage.ts'

/**
 * A node joins. Just as the others install the view with the new node, a member is partitioned and does not
 * install it. The next view must still wait until that member's old lease has expired.
 */
export const joinDuringIsolation: Schedule = inRounds({
  name: 'join-during-isolation',
  prepare: (options) => staged(options, [...voters(3), { name: 'n4', votes: 0 }]),
  lengthInLeases: 7,
  round(stage, leader) {
    const { random } = stage
    const joiner = stage.node('n4')
    joiner.crash()
    stage.when(
      () => isActiveWithout(leader, joiner),
      () => {
        // A node is admitted only once it has heard from all members, so the member is isolated after that.
        const lost = random.pick(stage.others(leader, joiner))
        stage.lose(['commit', 'view', 'activate'], { to: lost })
        stage.after(random.below(20), () => joiner.start())
        stage.when(
          () => hasMember(leader, joiner),
          () => stage.isolate(lost),
        )
      },
    )
  },
})
