import type { Bug } from './plant.ts'

/** Bugs in the handling of slews, steps and suspends. */
export const clockPlants: readonly Bug[] = [
  {
    name: 'default-ignores-slew',
    file: 'packages/membership/src/model/timing.ts',
    find: 'RHO_DEFAULT = 0.05',
    replace: 'RHO_DEFAULT = 0.01',
    note: 'the default timing does not cover a clock that chrony slews',
    schedule: 'sleepy-clients',
  },
  {
    name: 'pong-ignores-slew',
    file: 'apps/node/src/machine/sessions/lifetimes.ts',
    find: 'shortenForDrift(length, this.#context.rho())',
    replace: 'length',
    note: 'a node leaves all clock drift to its clients, which allow for 1 %',
    schedule: 'sleepy-clients',
  },
  {
    name: 'short-suspend-not-counted',
    file: 'packages/session/src/connection/session-lease.ts',
    find: 'this.#set(this.baseUntil - lostMs,',
    replace: 'this.#set(this.baseUntil,',
    note: 'a client keeps its whole trust over a suspend that is shorter than that',
    schedule: 'sleepy-clients',
  },
  {
    name: 'guard-reports-half',
    file: 'packages/driver/src/clock-guard.ts',
    find: '    return lostMs',
    replace: '    return lostMs / 2',
    note: 'the clock guard reports less time than was lost',
    schedule: 'sleepy-clients',
  },
  {
    name: 'step-costs-locks',
    seed: 3,
    file: 'packages/client/src/connection/driver.ts',
    find: 'this.clock.lostMs?.()',
    replace: 'undefined',
    note: 'a small step of the wall clock costs a program its locks',
    schedule: 'rolling-restarts',
    programs: true,
  },
]
