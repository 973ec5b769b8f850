import type { Bug } from './plant.ts'

const restart = 'apps/node/src/machine/restart/restoring.ts'
const node = 'apps/node/src/machine/node-machine.ts'
const schedule = 'restarts-alone'

/** Bugs of a node that saves locks for its next start. */
export const restartPlants: readonly Bug[] = [
  {
    name: 'calls-before-restore',
    file: node,
    find: 'this.#locks.takesCalls && !this.#restoring.holdsCalls',
    replace: 'this.#locks.takesCalls',
    also: [
      {
        file: node,
        find: 'if (!this.#restoring.holdsCalls) return this.#desk.giveNext(now)',
        replace: 'if (this.#desk.giveNext(now)) return true',
      },
    ],
    note: 'the next start takes calls before it has restored the saved locks',
    schedule,
  },
  {
    name: 'saved-locks-kept-briefly',
    file: restart,
    find: '.keptMs // K2',
    replace: '.keptMs / 2',
    note: 'the next start frees saved locks while their programs trust them',
    schedule,
  },
  {
    name: 'grants-while-saving',
    file: node,
    find: "this.#acting && this.#saving.phase !== 'writing'",
    replace: 'this.#acting',
    note: 'the locks change while the disk writes them',
    schedule,
  },
  {
    name: 'saved-locks-forgotten-early',
    file: restart,
    find: 'if (this.#node.engine.holds(session)) return true',
    replace: '',
    note: 'the record forgets saved locks before their programs have come back',
    schedule,
  },
  {
    name: 'joined-before-restore',
    file: 'apps/node/src/machine/restart/saved-record.ts',
    find: 'get blocksPeerTraffic(): boolean {',
    replace: 'get blocksPeerTraffic(): boolean { return false;',
    note: 'another node joins while the record has saved locks',
    schedule: 'joined-while-alone',
  },
  {
    name: 'old-record-believed',
    file: restart,
    find: ' || Math.abs(ageMs) > saved.keptMs',
    replace: '',
    note: 'the locks of a restored folder come back with their old values',
    schedule: 'restored-alone',
  },
]
