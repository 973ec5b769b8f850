import { type Schedule, staged, voters } from './schedule.ts'
import { hasMember, inRounds, isActiveWithout } from './stage.ts'

/**
 * A node joins. Just as the others install the view with the new node, a member is partitioned and does not
 * install it. The next view must still wait until that member's old lease has expired.
 */
export const joinDuringIsolation: Schedule = inRounds({
  name: 'join-during-isolation',
  prepare: (options) => staged(options, [...voters(3), { name: 'n4', votes: 0 }]),
  promises: 7,
  round(stage, leader) {
    const { random } = stage
    const newcomer = stage.node('n4')
    newcomer.crash()
    stage.when(
      () => isActiveWithout(leader, newcomer),
      () => {
        // A node is admitted only once it has heard from all members, so the member is isolated after that.
        const lost = random.pick(stage.others(leader, newcomer))
        stage.lose(['commit', 'view', 'activate'], { to: lost })
        stage.after(random.below(20), () => newcomer.start())
        stage.when(
          () => hasMember(leader, newcomer),
          () => stage.isolate(lost),
        )
      },
    )
  },
})
