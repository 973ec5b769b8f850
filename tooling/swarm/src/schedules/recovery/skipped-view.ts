import { type Schedule, staged, voters } from '../script/schedule.ts'
import { epochOf, inRounds, isActiveWithout } from '../script/stage.ts'

/**
 * A master dies. The view without it never becomes active, because another member dies, too, and one of the
 * remaining members never receives the view. A new node joins in the view after that. All members must then
 * agree which of them took over which locks, although one has skipped a view.
 */
export const skippedView: Schedule = inRounds({
  name: 'skipped-view',
  prepare(options) {
    const others = ['n4', 'n5', 'n6', 'n7'].map((name) => ({ name, votes: 0 }))
    return {
      ...staged(options, [...voters(3), ...others]),
      workload: {
        ...options.workload,
        hotNames: 3,
        coldNames: 20,
        hotShare: 30,
        thinkMs: 40,
        holdMs: 300,
        locksMax: 5,
        modes: ['CR', 'PR', 'EX'],
      },
    }
  },
  lengthInLeases: 8,
  round(stage, leader) {
    const { node, world } = stage
    const joiner = node('n7')
    joiner.crash()
    stage.when(
      () => isActiveWithout(leader, joiner),
      () => {
        const before = epochOf(leader)
        const heardAgain = (): boolean => epochOf(leader) >= before + 2
        stage.lose(['commit', 'view', 'activate'], { to: node('n4'), until: heardAgain })
        node('n5').crash()
        stage.after(world.options.timing.suspectMs * 0.4, () => node('n6').crash())
        stage.when(
          () => epochOf(leader) > before,
          () => joiner.start(),
        )
      },
    )
  },
})
