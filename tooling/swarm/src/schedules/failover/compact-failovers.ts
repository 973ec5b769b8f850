/**
 * The failover schedules again, with many plain locks that are mostly alone on their names. Those stay compact
 * over a failover, and travel in batches. Chunks are tiny, so faults and other clients fall between them.
 */
import { optionNames, type WorkloadOptions } from '../../client/behaviours/workload.ts'
import type { Schedule } from '../script/schedule.ts'
import { epochOf, inRounds } from '../script/stage.ts'
import {
  entriesComeLate,
  failoversInRecovery,
  nextNodeLost,
  recordsComeLate,
  viewsOvertakeRecords,
  withFrequentFailovers,
} from './failover-races.ts'
import { brokenFailovers, failoversInFaults, oneNodeFails, rollingRestarts } from './failovers.ts'
import { clientsCloseInFailovers } from './troubled-failovers.ts'

const plain = {
  terms: Object.fromEntries(optionNames.map((name) => [name, 0])) as WorkloadOptions['terms'],
  modes: ['EX', 'EX', 'PR'],
  rangeShare: 0,
  ownerShare: 0,
  useValueShare: 10,
  convertShare: 10,
  noQueueShare: 70,
} as const

function withCompactLocks(schedule: Schedule): Schedule {
  return {
    ...schedule,
    name: `compact-${schedule.name}`,
    prepare(options) {
      const world = schedule.prepare(options)
      const { promiseMs } = world.timing
      const clients = world.clients
        .slice(0, 4)
        .map((one, place) => ({ ...one, kind: 'worker' as const, place }))
      const names = { spaces: ['a'], hotNames: 24 * clients.length, hotShare: 100, locksMax: 12 }
      const pace = { thinkMs: promiseMs / 6, holdMs: 3 * promiseMs, closeShare: 1 }
      const workload = { ...world.workload, ...plain, ...names, ...pace }
      return { ...world, clients, workload, portion: Math.min(world.portion, 16) }
    },
  }
}

/** A master leaves before it has heard of some unlocks. So it hands over locks that no holder reports. */
const unlocksMissTheLeaver: Schedule = inRounds({
  name: 'unlocks-miss-the-leaver',
  prepare: withFrequentFailovers,
  lengthInLeases: 4,
  round(stage) {
    const { promiseMs, random } = stage
    const leaver = random.pick(stage.others())
    stage.after(2 * promiseMs, () => {
      const epoch = epochOf(leaver)
      stage.loseLink({ to: leaver, until: () => epochOf(leaver) !== epoch })
    })
    stage.after(2.6 * promiseMs, () => leaver.give({ kind: 'leave' }))
  },
})

export const compactFailovers: readonly Schedule[] = [
  oneNodeFails,
  brokenFailovers,
  failoversInFaults,
  failoversInRecovery,
  nextNodeLost,
  entriesComeLate,
  rollingRestarts,
  clientsCloseInFailovers,
  recordsComeLate,
  viewsOvertakeRecords,
  unlocksMissTheLeaver,
].map(withCompactLocks)
