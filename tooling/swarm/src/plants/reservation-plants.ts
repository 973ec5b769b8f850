import type { Bug } from './plant.ts'

const bugs: readonly Bug[] = [
  {
    name: 'master-ignores-reservations',
    file: 'packages/lock-engine/src/master/placeholders.ts',
    find: '    resource.insert(copy)\n',
    replace: '',
    schedule: 'tickets-in-restarts',
    note: 'a reserved lock is granted to another program',
  },
  {
    name: 'rebuild-ignores-reservations',
    seed: 6,
    file: 'packages/lock-engine/src/takeover/rebuild.ts',
    find: 'table.placeholders.place(resource)',
    replace: '',
    schedule: 'tickets-in-upgrades',
    note: 'a new master grants a reserved lock to a waiting call',
  },
  {
    name: 'reservation-on-one-member',
    file: 'apps/node/src/machine/reservations/primary.ts',
    find: 'Math.min(...this.#applied.values())',
    replace: 'Math.max(...this.#applied.values())',
    schedule: 'tickets-in-failures',
    note: 'a change commits before all members have it',
  },
  {
    name: 'reservation-dropped-at-once',
    seed: 7,
    file: 'apps/node/src/machine/reservations/primary.ts',
    find: "this.#commit({ kind: 'reservation-end', id, nonce }, drop, now)",
    replace: 'drop(now)',
    schedule: 'tickets-in-outages',
    note: 'a reservation is dropped before its end is committed',
  },
  {
    name: 'reservation-not-stored',
    file: 'apps/node/src/machine/reservations/primary.ts',
    find: '!needsStore || serial <= this.#stored',
    replace: 'true',
    schedule: 'tickets-in-outages',
    note: 'a change commits before the store has it',
  },
  {
    name: 'reservation-never-expires',
    file: 'apps/node/src/machine/reservations/primary.ts',
    find: 'this.#end(due.item.id, ABANDONED, () => undefined, now)',
    replace: 'void due',
    schedule: 'tickets-in-restarts',
    note: 'a ticket that nobody redeems blocks others for ever',
  },
  {
    name: 'no-snapshot-of-reservations',
    file: 'apps/node/src/machine/reservations/reservations.ts',
    find: 'this.#sendToOthers(round, row, now)',
    replace: 'void row',
    schedule: 'tickets-in-failures',
    note: 'only the primary keeps reservations over a view change',
  },
  {
    name: 'reservations-not-loaded',
    file: 'apps/node/src/machine/reservations/reservations.ts',
    find: 'this.isSynced ? undefined : this.#store?.load(view.epoch, now)',
    replace: 'undefined',
    schedule: 'tickets-in-outages',
    note: 'the first node after a stop of all starts without reservations',
  },
  {
    name: 'standby-revives-tickets',
    file: 'packages/membership/src/by-store/attachment.ts',
    find: 'if (!mayLackWrites) return',
    replace: 'if (true) return',
    schedule: 'tickets-on-a-standby',
    note: 'a store that has lost writes brings a redeemed ticket back',
  },
  {
    name: 'ticket-not-spent',
    file: 'packages/client/src/hand-over/hand-over.ts',
    find: 'await spend(lock, params.id)',
    replace: 'void spend',
    schedule: 'tickets-in-failures',
    note: 'a redeemed ticket stays valid',
  },
]

/** The mutations of the rules by which tickets and markers survive failures. */
export const reservationPlants: readonly Bug[] = bugs.map((bug) => ({ ...bug, programs: true }))
