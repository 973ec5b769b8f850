/**
 * Each recovery step takes long, as with millions of locks. The calls of busy clients arrive during these
 * steps.
 */
import type { SwarmOptions } from '../../world/options.ts'
import { runWithoutFaults, type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

function withLongSteps(options: SwarmOptions): SwarmOptions {
  const { workload } = options
  const coldNames = Math.max(workload.coldNames, 10)
  return {
    ...options,
    portion: 1,
    timerLateMs: 5,
    workload: { ...workload, coldNames, thinkMs: 20, holdMs: Math.min(workload.holdMs, 50) },
  }
}

/** A node dies, starts again at once, or leaves. Sometimes a second one follows in the middle of that recovery. */
export const longSteps: Schedule = inRounds({
  name: 'long-steps',
  prepare: (options) => withLongSteps(staged(options, [...voters(3), { name: 'n4', votes: 0 }])),
  lengthInLeases: 3,
  round(stage) {
    const { random } = stage
    const node = random.pick(stage.others())
    const way = random.below(3)
    if (way === 0) node.crash()
    else if (way === 1) stage.restart(node)
    else node.give({ kind: 'leave' })
    const second = stage.node('n4')
    if (second === node || random.chance(1, 2)) return
    stage.when(
      () => stage.others().some(({ machine }) => machine?.recovery.isBusy() === true),
      () => second.give({ kind: 'leave' }),
    )
  },
})

export const longStepsInFaults: Schedule = {
  name: 'long-steps-in-faults',
  hasDrawnFaults: true,
  prepare: withLongSteps,
  run: runWithoutFaults,
}
