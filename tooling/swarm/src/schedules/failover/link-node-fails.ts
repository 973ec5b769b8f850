import type { Schedule } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'
import { stagedOnStore } from '../store/store-worlds.ts'
import { withFailoverClients } from './failovers.ts'

/** Busy programs have a link to each node but their home. One node is partitioned from its peers, frozen or killed. Each lock must stay. */
export const linkNodeFails: Schedule = inRounds({
  name: 'link-node-fails',
  prepare(options) {
    const world = options.seed % 3 === 0 ? stagedOnStore(options, 3) : withFailoverClients(options)
    return { ...world, faultMs: 7 * options.timing.promiseMs, mayLose: 'no lock', hasLeaders: true }
  },
  lengthInLeases: 6,
  round(stage) {
    const { promiseMs, random } = stage
    const node = random.pick(stage.others())
    const partition = (): void => stage.isolate(node)
    const fail = random.pick([partition, partition, () => node.pause(), () => node.crash()])
    stage.after(3 * promiseMs + random.below(Math.floor(promiseMs)), fail)
    stage.atEnd(() => node.resume({ tick: 'before' }))
  },
})
