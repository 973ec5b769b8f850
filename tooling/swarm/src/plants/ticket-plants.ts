import type { Bug } from './plant.ts'

const log = 'apps/node/src/machine/reservations/log'

const bugs: readonly Bug[] = [
  {
    name: 'voters-keep-no-log',
    file: `${log}/voter-log.ts`,
    find: 'view.store !== undefined',
    replace: 'true',
    schedule: 'tickets-alone',
    note: 'a node that restarts alone forgets its tickets',
  },
  {
    name: 'log-on-one-voter',
    seed: 59,
    file: `${log}/writer.ts`,
    find: '.filter(isOnQuorum)',
    replace: '',
    schedule: 'tickets-in-power-cuts',
    note: 'a change commits before a quorum has it on disk',
  },
  {
    name: 'log-answer-before-sync',
    seed: 39,
    file: `${log}/follower.ts`,
    find: 'this.#disk.writeLog(log)',
    replace: 'this.#disk.writeLog(log); this.#isWriting = false; this.flush(now)',
    schedule: 'tickets-in-power-cuts',
    note: 'a voter acknowledges a change that is not on its disk',
  },
  {
    name: 'oldest-log-wins',
    file: `${log}/reader.ts`,
    find: 'compareLogs(b.log, a.log)',
    replace: 'compareLogs(a.log, b.log)',
    schedule: 'tickets-in-power-cuts',
    note: 'a voter that was away brings its old tickets back',
  },
  {
    name: 'former-voters-not-asked',
    seed: 37,
    file: `${log}/reader.ts`,
    find: 'epoch >= newest',
    replace: 'false',
    schedule: 'tickets-with-former-voters',
    note: 'new voters start without the tickets that only the former ones have',
  },
]

/** The mutations of the rules by which voters keep reservations on their disks. */
export const ticketPlants: readonly Bug[] = bugs.map((bug) => ({ ...bug, programs: true }))
