import type { Bug } from './plant.ts'

const desk = 'apps/node/src/rights/guarded-dispatcher.ts'
const lost = 'apps/node/src/rights/lost-rights.ts'

const bugs: readonly Bug[] = [
  {
    name: 'sessions-keep-their-rights',
    file: desk,
    find: 'for (const dispatcher of guard.open) dispatcher.onUsersChanged()',
    replace: '',
    note: 'a change of the access file reaches only new connections',
  },
  {
    name: 'waiter-outlives-its-right',
    file: lost,
    find: "this.#session.pass({ kind: 'cancel', call: OWN_CANCEL, lock })",
    replace: '',
    note: 'a waiting call is granted after its user has lost the lockspace',
    seed: 10,
  },
  {
    name: 'giving-up-is-forbidden',
    file: lost,
    find: "if (call.kind === 'convert') return this.#lower(call)",
    replace: '',
    note: 'a user who has lost a lockspace cannot convert down there',
  },
  {
    name: 'lock-withheld-in-silence',
    seed: 7,
    file: lost,
    find: 'this.#session.withhold(locks, forbidden)',
    replace: '',
    note: 'Rule 3: a failover leaves a lock behind for want of the right, and its program goes on trusting it',
  },
]

/** The mutations of the rules for users and their rights. */
export const rightsPlants: readonly Bug[] = bugs.map((bug) => ({
  programs: true,
  schedule: 'rights-in-restarts',
  ...bug,
}))
