import { runWithoutFaults, type Schedule, staged, voters } from '../script/schedule.ts'

/** Nothing fails. Many clients want a few names, so the queues are long and their order can be checked. */
export const quietCrowd: Schedule = {
  name: 'quiet-crowd',
  prepare: (options) => ({
    ...staged(options, voters(3)),
    calm: true,
    workload: {
      ...options.workload,
      spaces: ['a'],
      hotNames: 1,
      coldNames: 1,
      hotShare: 90,
      thinkMs: 100,
      holdMs: 300,
      locksMax: 2,
      modes: ['PR', 'PR', 'CW', 'EX'],
      convertShare: 5,
    },
  }),
  run: runWithoutFaults,
}
