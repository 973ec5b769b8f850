import type { Bug } from './plant.ts'

const restart = 'apps/node/src/machine/restart/restoring.ts'
const node = 'apps/node/src/machine/node-machine.ts'
const ahead = 'apps/node/src/machine/restart/saving-ahead.ts'
const saved = 'packages/session/src/machine/saved-locks.ts'
const schedule = 'restarts-alone'

/** Bugs of a node that saves locks for its next start. */
export const restartPlants: readonly Bug[] = [
  {
    name: 'calls-before-restore',
    file: node,
    find: 'this.#locks.takesCalls && !this.#restart.restoring.holdsCalls',
    replace: 'this.#locks.takesCalls',
    also: [
      {
        file: node,
        find: 'if (!this.#restart.restoring.holdsCalls) return this.#desk.giveNext(now)',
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
    replace: '.keptMs / 3',
    note: 'the next start frees saved locks while their programs trust them',
    schedule,
  },
  {
    name: 'grants-while-saving',
    seed: 25,
    file: node,
    find: "this.#acting && this.#restart.saving.phase !== 'writing'",
    replace: 'this.#acting',
    note: 'the locks change while the disk writes them',
    schedule,
  },
  {
    name: 'saved-locks-forgotten-early',
    seed: 25,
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
  {
    name: 'changed-lock-counts-as-saved',
    file: saved,
    find: 'return isOlder && this.#services.held.has(lock)',
    replace: 'return this.#services.held.has(lock)',
    note: 'a program keeps a lock over a crash, although the record is older than that lock',
    schedule: 'crashes-alone',
  },
  {
    name: 'saved-promise-never-ends',
    file: saved,
    find: ' || now >= this.#promise.until',
    replace: '',
    note: 'a program believes in its saved locks after the node has stopped to renew them',
    schedule: 'crashes-alone',
  },
  {
    name: 'own-cut-counts-as-crash',
    seed: 36,
    file: saved,
    find: 'if (isOwn && !this.#outlives) return false // V3',
    replace: '',
    note: 'a program ends its connection, and trusts its saved locks while the node frees them',
    schedule: 'crashes-alone',
  },
  {
    name: 'write-leaves-out-promised',
    file: ahead,
    find: 'const promised = this.promised.filter(',
    replace: 'const promised = [].filter(',
    note: 'the save of one program removes the locks of another one from the record',
    schedule: 'crashes-alone',
  },
  {
    name: 'running-save-not-stale',
    seed: 23,
    file: ahead,
    find: 'keptMs, isStale: true }',
    replace: 'keptMs }',
    note: 'after a crash the locks come back with values that are out of date',
    schedule: 'crashes-alone',
  },
  {
    name: 'failed-save-promised',
    file: ahead,
    find: "input.kind === 'stored' && this.#promises",
    replace: 'this.#promises',
    note: 'the node answers `saved` although the write has failed',
    schedule: 'crashes-alone',
  },
  {
    name: 'ended-connection-frees-saved',
    file: ahead,
    find: 'if (!this.#promises.has(session) || this.#outliving.has(session)) return',
    replace: 'return',
    note: 'the node ends a connection, and frees the locks while their program waits for the next start',
    schedule: 'crashes-alone',
  },
  {
    name: 'break-frees-saved',
    file: ahead,
    find: 'this.#keepWhole(session, now) // W6',
    replace: '',
    note: 'a connection breaks, and the node frees the locks while their program waits for the next start',
    schedule: 'crashes-alone',
  },
  {
    name: 'unanswered-write-repeated',
    seed: 32,
    file: saved,
    find: 'gone.add(call.lock) // V4',
    replace: '{}',
    note: 'after a crash a program writes its value again, over a newer one',
    schedule: 'crashes-alone',
  },
]
