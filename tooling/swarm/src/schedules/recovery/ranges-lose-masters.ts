import { quietRanges } from '../load/quiet.ts'
import type { Schedule } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/** Locks on ranges overlap, and many wait in any order. Meanwhile one node after the other dies. */
export const rangesLoseMasters: Schedule = inRounds({
  name: 'ranges-lose-masters',
  prepare(options) {
    const world = quietRanges.prepare(options)
    const terms = { ...world.workload.terms, anyOrder: 40 }
    return {
      ...world,
      calm: false,
      faultMs: 6 * options.timing.promiseMs,
      workload: { ...world.workload, terms },
    }
  },
  lengthInLeases: 3,
  round: (stage) => stage.random.pick(stage.others()).crash(),
})
