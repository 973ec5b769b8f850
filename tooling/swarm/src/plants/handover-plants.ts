import type { Bug } from './plant.ts'

const former = 'packages/lock-engine/src/handover/former-sessions.ts'

/** Bugs of sessions that continue each other. */
export const handoverPlants: readonly Bug[] = [
  {
    name: 'ticket-not-checked',
    file: former,
    find: 'entry?.ticket !== undefined && isSame(entry.ticket, ticket)',
    replace: 'entry !== undefined',
    note: 'a program gets the locks of another one by the name of its session',
  },
  {
    name: 'former-session-goes-on',
    file: former,
    find: '    entry.isContinued = true\n',
    replace: '',
    note: 'a session that another one continues is granted more, and keeps its locks',
  },
  {
    name: 'handed-over-unsure',
    file: former,
    find: 'lock.pending !== undefined || lock.cancel !== undefined',
    replace: 'false',
    note: 'a lock is handed over while its master still has to hear of a conversion',
  },
  {
    name: 'broken-connection-frees-locks',
    file: 'apps/node/src/machine/session-desk.ts',
    find: 'outlives ? this.#promises.until(session) : now',
    replace: 'now',
    note: 'a node frees the locks of a broken connection while their owner trusts them',
  },
  {
    name: 'moving-locks-not-kept',
    file: 'apps/node/src/machine/endings.ts',
    find: '    ending.until = Math.max(ending.until, now + forMs)\n',
    replace: '',
    note: 'a node answers the pings of a continued session, and frees its locks all the same',
    schedule: 'slow-moves',
  },
  {
    name: 'next-promise-ignored',
    file: 'packages/session/src/machine/trust.ts',
    find: '    this.#heirs.push(heir)\n',
    replace: '',
    note: 'a program trusts its former node for a lock that the next node has already',
  },
  {
    name: 'trust-of-the-next-session',
    file: 'packages/session/src/machine/session-machine.ts',
    find: 'const isTooLate = this.#held.size > 0 && now >= this.#trust.until',
    replace:
      'const isTooLate = this.#held.size > 0 && now >= this.#trust.until && !this.#succession.isAdrift',
    also: [
      {
        file: 'packages/session/src/machine/session-machine.ts',
        find: 'return this.#held.size > 0 ? Math.min',
        replace: 'return this.#held.size > 0 && !this.#succession.isAdrift ? Math.min',
      },
    ],
    note: 'a program trusts a lock by its next session before that session has the lock',
  },
]
