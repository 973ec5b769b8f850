import { type Schedule, staged, voters } from './schedule.ts'
import { inRounds } from './stage.ts'

/** No client of the world ever gets these numbers. */
const FIRST_SESSION = 2_000_000_000
/** So many that the node is the directory node of one of them. */
const NAMES = 12

/**
 * A client requests locks at a partitioned node that has lost its lease, whereas other clients wait until
 * their node reports that it can grant. The node must grant nothing.
 */
export const eagerClient: Schedule = inRounds({
  name: 'eager-client',
  prepare: (options) => staged(options, voters(3)),
  lengthInLeases: 4,
  round(stage) {
    const { promiseMs, random, world } = stage
    const node = random.pick(stage.others())
    const session = FIRST_SESSION + world.counts.rounds
    stage.isolate(node)
    stage.after(2 * promiseMs, () => {
      node.give({ kind: 'session-opened', session, label: 'eager' })
      for (let lock = 1; lock <= NAMES; lock += 1) {
        const resource = { space: 'eager', name: `name-${lock}` }
        const terms = { mode: 'NL', noQueue: false, useValue: false, notify: false } as const
        const call = { kind: 'request', call: lock, lock, resource, ...terms } as const
        node.give({ kind: 'session-call', session, call })
      }
      node.give({ kind: 'session-gone', session })
    })
  },
})
