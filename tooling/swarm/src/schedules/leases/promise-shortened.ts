import { changeTiming } from '../../faults/admin-commands.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/** The factor by which the lease duration grows for a while. */
const LONGER = 5

/**
 * The cluster goes from long leases back to short ones. At that moment a member that still has a long lease
 * is partitioned, and its voters restart. They must still honour the lease grants that they have forgotten.
 */
export const promiseShortened: Schedule = inRounds({
  name: 'promise-shortened',
  prepare: (options) => staged(options, voters(3)),
  lengthInLeases: 2 * LONGER,
  round(stage, leader) {
    const { promiseMs, random, world } = stage
    const { timing } = world.options
    const [member, ...rest] = stage.others(leader)
    if (member === undefined) return
    const hasLeaseDuration = (length: number): boolean =>
      leader.machine?.membership.timing.promiseMs === length
    changeTiming(world, random, { ...timing, promiseMs: LONGER * promiseMs })
    stage.when(
      () => hasLeaseDuration(LONGER * promiseMs),
      () =>
        stage.after(1.2 * promiseMs, () => {
          changeTiming(world, random, timing)
          stage.when(
            () => hasLeaseDuration(promiseMs),
            () => {
              stage.isolate(member)
              // By then the new view is on their disks.
              stage.after(10, () => {
                for (const voter of [leader, ...rest]) stage.restart(voter)
              })
            },
          )
        }),
    )
  },
})
