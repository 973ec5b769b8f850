import type { Bug } from './plant.ts'

/** The mutations of the fast path for uncontended locks. */
export const fastPathPlants: readonly Bug[] = [
  {
    name: 'calls-skip-the-lease',
    file: 'apps/node/src/machine/node-machine.ts',
    find: 'this.#watchAuthority(now)\n    this.#take(input, now)',
    replace: 'if (!isCall) this.#watchAuthority(now)\n    this.#take(input, now)',
    note: 'N1: a node that has stalled answers a call before it notices that its lease has ended',
  },
  {
    name: 'unlock-forgets-the-counter',
    seed: 12,
    file: 'packages/lock-engine/src/lone/lone-locks.ts',
    find: 'if (hasManyIdle && isIndexedHere) this.#retire(lone)',
    replace: 'if (hasManyIdle && isIndexedHere) this.names.remove(lone)',
    note: 'L3: a name that is retired at its unlock repeats its fencing tokens',
  },
]
