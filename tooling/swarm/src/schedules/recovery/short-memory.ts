import type { Schedule } from '../script/schedule.ts'
import { staged, voters } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'

/**
 * One node is under memory pressure for a while, and another node may die meanwhile. The node refuses new
 * locks, also as a master, and deletes idle resources at once.
 */
export const shortMemory: Schedule = inRounds({
  name: 'short-memory',
  prepare: (options) => ({ ...staged(options, voters(3)), locksMax: 32 }),
  lengthInLeases: 4,
  round(stage) {
    const { promiseMs, random } = stage
    const node = random.pick(stage.others())
    node.give({ kind: 'memory', isShort: true })
    stage.atEnd(() => node.give({ kind: 'memory', isShort: false }))
    if (random.chance(1, 2)) stage.after(promiseMs, () => random.pick(stage.others(node)).crash())
  },
})
