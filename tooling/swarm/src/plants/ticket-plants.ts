import type { Bug } from './plant.ts'

/** The mutations of the rules by which a single node keeps its tickets. */
export const ticketPlants: readonly Bug[] = [
  {
    name: 'reservations-not-saved',
    seed: 2,
    file: 'apps/node/src/machine/restart/saving.ts',
    find: 'this.#node.reservations.save(now)',
    replace: '[]',
    programs: true,
    schedule: 'tickets-alone',
    note: 'a node that restarts alone forgets its tickets',
  },
]
