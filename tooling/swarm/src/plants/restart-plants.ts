import type { Bug } from './plant.ts'

const restart = 'apps/node/src/machine/restart/restoring.ts'
const node = 'apps/node/src/machine/node-parts.ts'
const list = 'apps/node/src/machine/restart/saved-sessions.ts'
const schedule = 'restarts-alone'

/** Bugs in how a single-node cluster saves sessions across a restart. */
export const restartPlants: readonly Bug[] = [
  {
    name: 'leaves-during-late-leases',
    file: 'apps/node/src/machine/shutdown/shutdown-deadlines.ts',
    find: 'now >= this.#countsFrom + this.#stayMsMax',
    replace: 'now >= this.#startedAt + this.#stayMsMax',
    note: 'a node leaves while the leases that it granted during its wait for programs still run',
    schedule: 'patient-shutdown',
  },
  {
    name: 'listed-sessions-awaited-briefly',
    file: restart,
    find: '#keptMs // K2',
    replace: '#keptMs / 3',
    note: 'the next start grants locks while the listed programs trust theirs',
    schedule,
  },
  {
    name: 'grants-while-saving',
    seed: 2,
    file: node,
    find: "this.isActing && this.restart.saving.phase !== 'writing'",
    replace: 'this.isActing',
    note: 'value blocks change while the disk writes them',
    schedule: 'writes-while-saving',
  },
  {
    name: 'joined-before-restore',
    file: 'apps/node/src/machine/restart/saved-record.ts',
    find: 'get blocksPeerTraffic(): boolean {',
    replace: 'get blocksPeerTraffic(): boolean { return false;',
    note: 'another node joins while the record has a list of sessions',
    schedule: 'outvoted-alone',
  },
  {
    name: 'old-record-believed',
    seed: 11,
    file: restart,
    find: 'Math.abs(ageMs) > saved.keptMs // K5',
    replace: 'false',
    note: 'the old values of a restored folder come back as valid',
    schedule: 'restored-alone',
  },
  {
    name: 'long-promise-before-the-write',
    file: list,
    find: 'listed?.isWritten !== true ||\n      now > this.#writtenAt + RESTART_FILE_SLACK_MS',
    replace: 'listed === undefined',
    note: 'T2: a node promises to outlive its crash, and its disk does not have the session',
    schedule: 'registered-on-a-slow-disk',
  },
  {
    name: 'failed-write-counts',
    file: 'apps/node/src/machine/restart/restart.ts',
    find: 'this.list.onStored(isStored, now)',
    replace: 'this.list.onStored(true, now)',
    note: 'T2: a node gives the long promise although the write of its list has failed',
    schedule: 'registered-on-a-slow-disk',
  },
  {
    name: 'start-clears-the-list',
    file: restart,
    find: 'node.record.carryForward(saved)',
    replace: 'node.record.carryForward({ ...saved, ids: [] })',
    note: 'after a second crash the next start does not wait for the sessions of the first one',
    schedule: 'second-crash-in-silence',
  },
  {
    name: 'promised-session-struck',
    seed: 3,
    file: list,
    find: 'if (until > now) break',
    replace: 'if (until > now + 0.9 * keptMs) break',
    note: 'a silent session leaves the list while its last long promise lasts',
    schedule: 'crashes-twice-alone',
  },
  {
    name: 'start-awaits-nobody',
    file: node,
    find: '!this.restart.restoring.isOver',
    replace: 'this.restart.restoring.holdsCalls',
    note: 'the next start grants locks before the listed sessions are back',
    schedule,
  },
]
