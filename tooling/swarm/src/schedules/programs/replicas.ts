/** Worlds on a store in which programs embed the nodes, each in a thread. These scripts need `--programs`. */
import { runWithoutFaults, type Schedule } from '../script/schedule.ts'
import { stagedOnStore, storeFaultsDrawn } from '../store/store-worlds.ts'

/** The ends of the replicas and of their threads are the only faults. */
const threadEnds: Schedule = {
  name: 'thread-ends',
  prepare: (options) => ({
    ...stagedOnStore(options, 2 + (options.seed % 3), 0, {
      sharesMachine: options.seed % 5 < 2,
      keepsPods: options.seed % 7 < 3,
    }),
    faultMs: 12 * options.timing.promiseMs,
  }),
  run: runWithoutFaults,
}

export const withReplicas: readonly Schedule[] = [
  threadEnds,
  { ...storeFaultsDrawn, name: 'threads-in-faults' },
  { ...threadEnds, name: 'busy-replicas' },
  { ...storeFaultsDrawn, name: 'busy-replicas-in-faults' },
]
