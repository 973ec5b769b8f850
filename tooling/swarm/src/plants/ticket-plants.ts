import type { Bug, Edit } from './plant.ts'

/** Makes a cluster hand over by orphans, as it does while a member runs 0.2.0. */
const BY_ORPHAN: Edit = {
  file: 'apps/node/src/machine/node-parts.ts',
  find: 'this.locks.reservations.isSupported',
  replace: 'false',
}

const bugs: readonly Bug[] = [
  {
    name: 'ticket-never-ends',
    file: 'packages/lock-engine/src/holder/holder-table.ts',
    find: 'this.registry.handOvers.isRunning = true',
    replace: '',
    note: 'a lock whose ticket nobody redeems blocks others for ever',
  },
  {
    name: 'anybody-adopts-a-hand-over',
    file: 'packages/lock-engine/src/master/orphans.ts',
    find: ': [survival.handOver]',
    replace: ': [anybody, survival.handOver]',
    note: 'an adoption without the ticket takes a lock that is being handed over',
  },
  {
    name: 'used-ticket-fits-the-next',
    file: 'packages/lock-engine/src/master/orphans.ts',
    find: 'selector.id',
    replace: '0',
    note: 'a ticket that was redeemed also takes the next hand-over of its lock',
  },
  {
    name: 'ticket-has-two-takers',
    file: 'packages/lock-engine/src/master/adoptions.ts',
    find: 'noteSurvival(former, { orphan: false })',
    replace: '',
    note: 'a master offers an orphan that already has an adopter',
  },
  {
    name: 'new-master-forgets-the-ticket',
    file: 'packages/lock-engine/src/takeover/rebuild.ts',
    find: 'noteHandOverAt(copy, record.handOver, master.now)',
    replace: '',
    note: 'after a takeover a hand-over is an ordinary orphan',
  },
]

const ofSingleNode: readonly Bug[] = [
  {
    name: 'reservations-not-saved',
    seed: 2,
    file: 'apps/node/src/machine/restart/saving.ts',
    find: 'this.#node.reservations.save(now)',
    replace: '[]',
    schedule: 'tickets-alone',
    note: 'a node that restarts alone forgets its tickets',
  },
]

/** The mutations of the rules by which a lock goes from one program to another. */
export const ticketPlants: readonly Bug[] = [
  ...bugs.map((bug) => ({ ...bug, also: [BY_ORPHAN], schedule: 'tickets-in-restarts' })),
  ...ofSingleNode,
].map((bug) => ({ ...bug, programs: true }))
