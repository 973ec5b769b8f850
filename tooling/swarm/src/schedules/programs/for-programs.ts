/** Scripts that need `--programs`. */
import { restartGracefully } from '../../faults/absences.ts'
import { oneNodeFails, rollingRestarts } from '../failover/failovers.ts'
import { runWithoutFaults, type Schedule, staged, voters, withTimeout } from '../script/schedule.ts'
import { inRounds } from '../script/stage.ts'
import { joinedWhileAlone, restartsAlone, upgradedAlone } from '../sessions/restarts-alone.ts'
import { withReplicas } from './replicas.ts'
import { withReservations } from './reservations.ts'

/** An operator keeps changing the access file, while sessions fail over. A user who loses one lockspace must lose nothing in the others. */
const inRestarts: Schedule = {
  ...rollingRestarts,
  name: 'rights-in-restarts',
  prepare: (options) => ({ ...rollingRestarts.prepare(options), hasAccessFile: true }),
}

/** Here the operator also removes whole users. */
const inFaults: Schedule = {
  name: 'rights-in-faults',
  hasDrawnFaults: true,
  prepare: (options) => ({ ...options, hasAccessFile: true }),
  run: runWithoutFaults,
}

/** All programs hand locks over. No node fails, so each ticket must work exactly once. */
const tickets: Schedule = {
  ...rollingRestarts,
  name: 'tickets-in-restarts',
  prepare: (options) => ({ ...rollingRestarts.prepare(options), handsOver: true }),
}

/** A single node keeps its tickets through a restart, a crash, and the join of a second node. None may revive. */
const ticketsAlone: readonly Schedule[] = [
  {
    ...upgradedAlone,
    name: 'tickets-alone',
    prepare: (options) => ({ ...upgradedAlone.prepare(options), reservations: 'kept' }),
  },
  inRounds({
    name: 'tickets-killed-alone',
    logsFaults: true,
    prepare: (options) => ({ ...restartsAlone.prepare(options), reservations: 'kept' }),
    lengthInLeases: 6,
    round(stage, node) {
      const crashes = stage.world.counts.rounds % 2 === 0
      // The programs first redeem some of the restored tickets.
      stage.after(4 * stage.promiseMs, () =>
        crashes ? stage.restart(node) : restartGracefully(stage.world, node),
      )
    },
  }),
  {
    ...joinedWhileAlone,
    name: 'tickets-joined-alone',
    prepare: (options) => ({ ...joinedWhileAlone.prepare(options), reservations: 'kept' }),
  },
]

/** All programs nest their calls in any order. */
const withTasks: readonly Schedule[] = [
  {
    ...rollingRestarts,
    name: 'tasks-in-restarts',
    prepare: (options) => ({ ...rollingRestarts.prepare(options), nestsCalls: true }),
  },
  {
    ...inFaults,
    name: 'tasks-in-faults',
    prepare: (options) => ({ ...options, nestsCalls: true }),
  },
]

const holdLimits: Schedule = {
  ...rollingRestarts,
  name: 'hold-limits-in-restarts',
  prepare: (options) => ({ ...rollingRestarts.prepare(options), limitsHolds: true }),
}

/** All programs block their event loops, while nodes restart in turn or one fails. That must cost no lock. */
const withBlocks: readonly Schedule[] = [
  blocking('blocks-in-restarts', rollingRestarts, 'now and then'),
  blocking('blocks-in-failures', oneNodeFails, 'now and then'),
  blocking('steps-in-restarts', rollingRestarts, 'steps'),
  blocking('steps-in-failures', oneNodeFails, 'steps'),
]

function blocking(name: string, script: Schedule, blocks: 'now and then' | 'steps'): Schedule {
  return { ...script, name, prepare: (options) => ({ ...script.prepare(options), blocks }) }
}

/** The programs run only the job of this name, in which a callback may use up the lease. */
const lateCallbacks: Schedule = {
  ...inFaults,
  name: 'late-callbacks',
  prepare: (options) => options,
}

/** The programs run only the job `cached`, so a blocking notice often follows a grant at once. */
const cachedLocks: Schedule = { ...lateCallbacks, name: 'cached-locks' }

/** The programs only read and write the same few caches. */
const lockedCaches: Schedule = { ...lateCallbacks, name: 'locked-caches' }

/** The programs are those of `link-breaks.ts`, which break their own connections. */
const linksBreak: Schedule = {
  name: 'links-break',
  prepare: (options) => ({
    ...withTimeout(staged(options, voters(3))),
    leasesDiffer: false,
    faultMs: options.timing.promiseMs,
    mayLose: 'no lock',
    needsFullTimeout: true,
  }),
  run: runWithoutFaults,
}

export const forPrograms: readonly Schedule[] = [
  inRestarts,
  inFaults,
  tickets,
  ...ticketsAlone,
  ...withReservations,
  ...withTasks,
  ...withReplicas,
  ...withBlocks,
  holdLimits,
  lateCallbacks,
  cachedLocks,
  lockedCaches,
  linksBreak,
]
