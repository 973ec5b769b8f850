import type { Bug } from './plant.ts'

const home = 'apps/node/src/machine/reservations'

/** Bugs by which a large backlog of tickets harms the cluster. */
export const backlogPlants: readonly Bug[] = [
  {
    name: 'whole-backlog-in-each-view',
    file: `${home}/state-transfer.ts`,
    find: '(theirs[index] ?? 0))',
    replace: '0)',
    schedule: 'backlog-on-slow-nodes',
    note: 'V4: each member gets all reservations again in each view',
  },
  {
    name: 'new-log-in-each-view',
    file: `${home}/log/voter-log.ts`,
    find: 'mayContinue ? base : undefined',
    replace: 'undefined',
    schedule: 'backlog-on-slow-nodes',
    note: 'X6: each voter gets all reservations again in each view',
  },
  {
    name: 'rows-in-one-turn',
    file: 'apps/node/src/machine/locks/lock-layer.ts',
    find: 'message.rows.length > 0',
    replace: 'false',
    schedule: 'backlog-on-slow-nodes',
    note: 'a new member installs the next view behind a window of rows, and is evicted',
  },
  {
    name: 'backlog-loaded-in-one-turn',
    file: `${home}/catch-up.ts`,
    find: 'items: 500',
    replace: 'items: Infinity',
    schedule: 'backlog-on-slow-nodes',
    note: 'the first node after a stop of all sends no heartbeat while it takes the stored list',
  },
  {
    name: 'log-page-by-page',
    file: `${home}/log/window.ts`,
    find: 'return this.#pages',
    replace: 'return 1',
    schedule: 'backlog-to-a-far-voter',
    note: "the voters' log needs a round trip for each page",
  },
  {
    name: 'small-heap-ignored',
    file: `${home}/reservations.ts`,
    find: 'round.rooms.set(from, { memory: message.memory, node: message.node })',
    replace: '',
    schedule: 'backlog-on-a-small-heap',
    note: "V8: other programs' tickets fill the heap of the smallest member",
  },
  {
    name: 'small-joiner-takes-all',
    file: `${home}/own-room.ts`,
    find: 'memory > memoryMax',
    replace: 'false',
    schedule: 'backlog-on-a-small-heap',
    note: 'V8: a node takes an existing backlog that does not fit into its heap',
  },
  {
    name: 'absent-voter-limits-backlog',
    file: `${home}/log/voter-log.ts`,
    find: 'names.every((one) => one.node !== node)',
    replace: 'true',
    schedule: 'backlog-on-a-small-heap',
    note: 'V8: a small voter that has left makes the cluster refuse tickets',
  },
]
