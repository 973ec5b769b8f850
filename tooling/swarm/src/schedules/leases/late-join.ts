import { isolate } from '@holdfast/simulator'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/**
 * A duplicate of a member's old join request arrives late. By then the member has been partitioned and
 * evicted without knowing it, so the cluster readmits it, also without its knowledge. When the partition
 * heals, the member must not continue with its old state.
 */
export const lateJoin: Schedule = inRounds({
  name: 'late-join',
  prepare: (options) => staged(options, voters(3)),
  lengthInLeases: 8,
  round(stage, leader) {
    const { promiseMs, random } = stage
    const member = random.pick(stage.others(leader))
    const admission = (): number | undefined =>
      leader.machine?.view?.members.find(({ node }) => node === member.name)?.joined
    const first = admission()
    stage.repeatLate(['join'], { from: member, lateMs: promiseMs * 2.5 })
    stage.restart(member)
    stage.when(
      () => admission() !== first && admission() !== undefined,
      () => {
        const second = admission()
        const isAdmittedAgain = (): boolean => admission() !== second && admission() !== undefined
        const cut = isolate(member.name)
        stage.after(promiseMs / 10, () =>
          stage.install((flight) => (isAdmittedAgain() ? 'pass' : cut(flight))),
        )
      },
    )
  },
})
