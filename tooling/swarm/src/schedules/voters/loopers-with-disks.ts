import type { WorldNode } from '../../base/world-node.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'

/** These times are in lease durations. */
const LOOP_FOR = 6
const SERVE_WITHIN = 6

/**
 * Two nodes with disks are in a crash loop. Then both are lost for good, and one of the three old voters
 * dies. The other two must still grant locks, so the unstable nodes must never have had votes that the
 * cluster needs.
 */
export const loopersWithDisks: Schedule = inRounds({
  name: 'loopers-with-disks',
  prepare(options) {
    const late = ['n4', 'n5'].map((name) => ({ name, votes: 1, late: true }))
    const world = staged(options, [...voters(3), ...late])
    return {
      ...world,
      fencing: false,
      faultMs: (LOOP_FOR + SERVE_WITHIN + 3) * options.timing.promiseMs,
    }
  },
  lengthInLeases: LOOP_FOR + SERVE_WITHIN + 1,
  round(stage) {
    const { promiseMs, random } = stage
    const loopers = ['n4', 'n5'].map((name) => stage.node(name))
    // The two nodes get their votes when they stay.
    if (loopers.some(({ starts }) => starts > 0)) return
    for (const looper of loopers) loop(stage, looper)
    stage.after(LOOP_FOR * promiseMs, () => {
      const victim = random.pick(stage.others(...loopers))
      for (const node of [...loopers, victim]) node.crash()
      stage.expectService(SERVE_WITHIN * promiseMs, stage.others(...loopers, victim))
    })
  },
})

function loop(stage: Stage, looper: WorldNode): void {
  const { promiseMs, random } = stage
  const endsAt = stage.world.simulation.now + (LOOP_FOR - 1) * promiseMs
  const turn = (): void => {
    if (stage.world.simulation.now > endsAt) return
    looper.start()
    stage.after(promiseMs * random.pick([0.3, 0.5, 0.7]), () => looper.crash())
    stage.after(promiseMs, turn)
  }
  turn()
}
