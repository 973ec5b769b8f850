import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds, isActiveWithout } from '../script/stage.ts'

/**
 * Membership messages arrive, but the messages of one member about locks are held back over two view changes. A
 * master dies in each of them. So the member's messages about the first change arrive during the second, just
 * before those about the second.
 */
export const linkLags: Schedule = inRounds({
  name: 'link-lags',
  prepare: (options) => ({
    ...staged(options, [...voters(3), { name: 'n4', votes: 0 }, { name: 'n5', votes: 0 }]),
    clientLatencyMs: 0,
    // A session failover would wait for the silent member, and keep the trees closed.
    sessions: 'fixed',
    workload: {
      ...options.workload,
      spaces: ['a'],
      hotNames: 2,
      coldNames: 12,
      hotShare: 20,
      thinkMs: 40,
      holdMs: 1_500,
      locksMax: 5,
      modes: ['PR', 'EX'],
    },
  }),
  lengthInLeases: 8,
  round(stage, leader) {
    const { promiseMs, random, world } = stage
    const [first, second] = [stage.node('n4'), stage.node('n5')]
    const silent = random.pick(stage.others(first, second))
    let healed = false
    stage.loseLink({ from: silent, until: () => healed })
    stage.after(promiseMs / 10, () => first.crash())
    stage.when(
      () => isActiveWithout(leader, first),
      () => {
        second.crash()
        stage.when(
          () => isActiveWithout(leader, second),
          () =>
            stage.after(random.below(10), () => {
              healed = true
              world.reconnectPeers()
            }),
        )
      },
    )
  },
})
