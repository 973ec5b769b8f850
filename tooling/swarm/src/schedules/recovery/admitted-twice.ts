import type { Epoch } from '@holdfast/primitives'
import type { Flight } from '@holdfast/simulator/internal'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { hasLink, inRounds } from '../script/stage.ts'

/** A late packet arrives this many times, so that one copy meets the next link. */
const COPIES = 40

/**
 * A joining node hears nothing of its admission, so the cluster evicts it, and admits the same incarnation
 * again. Then the packets of its first links arrive. Their sequence numbers are valid on the new links, whose
 * messages would count as duplicates.
 */
export const admittedTwice: Schedule = inRounds({
  name: 'admitted-twice',
  prepare: (options) => ({
    ...staged(options, voters(3)),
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
    const { promiseMs, random } = stage
    const joiner = random.pick(stage.others(leader))
    const admission = (): Epoch | undefined =>
      leader.machine?.view?.members.find(({ incarnation }) => incarnation === joiner.incarnation)
        ?.joined
    // After a longer delay, the node has sessions and names by then.
    const delaysMs = random.chance(1, 3)
      ? [promiseMs * random.pick([2, 3, 4])]
      : Array.from({ length: COPIES }, (_, at) => (at * 3 * promiseMs) / COPIES)
    let first: Epoch | undefined
    const isFirstAdmission = ({ to }: Flight<unknown>): boolean => {
      first ??= admission()
      return to === joiner.name && first !== undefined && admission() === first
    }
    stage.restart(joiner)
    stage.after(1, () =>
      stage.install((flight) => {
        if (!isFirstAdmission(flight)) return 'pass'
        return hasLink(flight) ? { delaysMs } : 'drop'
      }),
    )
  },
})
