import type { WorldNode } from '../../base/world-node.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'

/**
 * A member restarts, and another member does not learn of this for a while, so it keeps sending over the link
 * to the previous incarnation. These messages reach the new process, which must ignore them.
 *
 * The race needs a fresh link, whose sequence numbers are also valid on the next link. And the other member
 * must not be evicted for its silence. So the first member restarts twice in a row.
 */
export const restartUnnoticed: Schedule = inRounds({
  name: 'restart-unnoticed',
  prepare: (options) => ({
    ...staged(options, voters(3)),
    clientLatencyMs: 0,
    workload: { ...options.workload, thinkMs: 20, holdMs: 20, hotNames: 3, coldNames: 10 },
  }),
  lengthInLeases: 5,
  round(stage, leader) {
    const [restarted, deaf] = stage.others(leader)
    if (restarted === undefined || deaf === undefined) return
    stage.restart(restarted)
    stage.after(1, () =>
      stage.when(
        () => knows(deaf, restarted),
        () => restartAgain(stage, restarted, deaf),
      ),
    )
  },
})

function restartAgain(stage: Stage, restarted: WorldNode, deaf: WorldNode): void {
  const { promiseMs, random } = stage
  let hearsAgain = false
  const isOver = (): boolean => hearsAgain
  stage.lose(['commit', 'view', 'activate'], { to: deaf, until: isOver })
  stage.restart(restarted)
  stage.after(1, () =>
    stage.when(
      () => knows(restarted, deaf),
      () =>
        stage.after(promiseMs * random.pick([0.1, 0.3, 0.5]), () => {
          hearsAgain = true
        }),
    ),
  )
}

function knows({ machine }: WorldNode, { incarnation }: WorldNode): boolean {
  return machine?.view?.members.some((member) => member.incarnation === incarnation) === true
}
