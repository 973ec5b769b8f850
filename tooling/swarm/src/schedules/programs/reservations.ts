/** Faults under long-lived tickets and markers. These scripts need `--programs`. */

import type { WorldNode } from '../../base/world-node.ts'
import { Violation } from '../../checkers/checker.ts'
import { rollingRestarts, withFailoverClients } from '../failover/failovers.ts'
import type { Schedule } from '../script/schedule.ts'
import { inRounds, primaryOf } from '../script/stage.ts'
import { stagedOnStore } from '../store/store-worlds.ts'
import { earlyEnds } from './early-ends.ts'
import { forbidOlderVersions, withTables } from './ticket-tables.ts'
import { withVoterLogs } from './voter-logs.ts'

/** One node after the other is killed, frozen or partitioned, on voters or on a store. */
const inFailures = inRounds({
  name: 'tickets-in-failures',
  prepare: (options) => ({
    ...(options.seed % 3 === 0 ? stagedOnStore(options, 3) : withFailoverClients(options)),
    faultMs: 12 * options.timing.promiseMs,
    mayLose: 'no lock',
    ...(options.seed % 5 < 3 && { hasAccessFile: true }),
    reservations: 'kept',
  }),
  lengthInLeases: 6,
  round(stage, leader) {
    const { promiseMs, random } = stage
    const node = random.pick([leader, ...stage.others()])
    // Its last messages may die with it.
    for (const to of random.chance(2, 3) ? stage.others(node) : [])
      stage.after(2 * promiseMs, () => stage.loseLink({ from: node, to }))
    const fail = random.pick([() => stage.isolate(node), () => node.pause(), () => node.crash()])
    stage.after(3 * promiseMs + random.below(Math.floor(promiseMs)), fail)
    stage.atEnd(() => node.resume({ tick: 'before' }))
  },
})

/** All nodes on a store stop at once, gracefully or not. */
const inOutages = inRounds({
  name: 'tickets-in-outages',
  logsFaults: true,
  prepare: (options) => ({
    ...stagedOnStore(options, 1 + (options.seed % 3), 0, {
      exclusiveName: options.seed % 5 < 2,
      hasTimeline: true,
      latencyMs: options.timing.heartbeatMs / 4,
    }),
    reservations: 'kept',
  }),
  lengthInLeases: 3,
  round(stage) {
    const crashes = stage.random.pick([0, 1, 2])
    const names = stage.others().map(({ name }) => name)
    // Nothing may commit while the store is away.
    if (crashes === 2)
      stage.after(stage.promiseMs, () => stage.atEnd(stage.world.store.cut(names, 'silently')))
    stage.after(1.5 * stage.promiseMs, () => {
      // No node stays.
      stage.atEnd(stage.world.faultLog.add({ kind: 'severe' }))
      for (const node of stage.others()) {
        if (stage.random.chance(crashes, 2)) node.crash()
        else node.give({ kind: 'leave' })
      }
    })
  },
})

/** The store loses its last writes, and perhaps all nodes die with it. No redeemed ticket may come back. */
const onStandby = inRounds({
  name: 'tickets-on-a-standby',
  logsFaults: true,
  prepare: (options) => ({
    ...stagedOnStore(options, 2, 0, { hasTimeline: true }),
    reservations: options.seed % 3 === 0 ? 'kept' : 'may be lost',
  }),
  lengthInLeases: 4,
  round(stage) {
    const { world, promiseMs } = stage
    stage.after(2 * promiseMs, () => {
      const failOver = world.store.lag()
      stage.after(promiseMs, () => {
        world.faultLog.add({ kind: 'severe' }, 0)
        failOver()
        if (world.options.reservations !== 'kept') for (const node of stage.others()) node.crash()
      })
    })
  },
})

/** Each restart gives reserved names a new master, and some give the cluster a new primary. */
const inUpgrades: Schedule = {
  ...rollingRestarts,
  name: 'tickets-in-upgrades',
  prepare: (options) => ({ ...rollingRestarts.prepare(options), reservations: 'kept' }),
}

/** A node restarts, and the primary's snapshot does not reach it. It must not ask for any name (V5). */
const withJoiner = inRounds({
  name: 'tickets-and-a-joiner',
  logsFaults: true,
  prepare: (options) => ({ ...stagedOnStore(options, 3), reservations: 'kept' }),
  lengthInLeases: 4,
  round(stage, leader) {
    const primary = primaryOf(stage, leader)
    const joiner = stage.random.pick(stage.others(primary))
    const hasLocks = (): boolean => (joiner.machine?.engine.sessionsWithLocks().length ?? 0) > 0
    stage.after(stage.promiseMs, () => {
      stage.loseLink({ from: primary, to: joiner })
      stage.restart(joiner)
      stage.when(hasLocks, () => {
        throw new Violation('programs', `${joiner.name} takes lock calls without the reservations`)
      })
    })
  },
})

/** A member that lacks a stored change makes the last keepalive write. Then the change commits, and all crash (V7). */
const withLaggard = inRounds({
  name: 'tickets-and-a-laggard',
  logsFaults: true,
  prepare: (options) => ({ ...stagedOnStore(options, 2), reservations: 'kept' }),
  lengthInLeases: 6,
  round(stage, leader) {
    const { world, promiseMs } = stage
    const cut = (nodes: readonly WorldNode[]): void => {
      stage.atEnd(world.faultLog.add({ kind: 'outage' }))
      stage.atEnd(world.store.cut(nodes.map(({ name }) => name)))
    }
    let hasCaughtUp = false
    forbidOlderVersions(stage)
    // The record then keeps the items.
    if (world.options.seed % 5 < 2)
      world.store.install((_, { table }) =>
        table && world.store.record?.attachment?.table !== 'required'
          ? { fails: 'loudly' }
          : undefined,
      )
    stage.after(promiseMs, () => stage.loseLink({ from: leader, until: () => hasCaughtUp }))
    stage.after(2 * promiseMs, () => cut([leader]))
    stage.after(4.5 * promiseMs, () => {
      cut(stage.others())
      hasCaughtUp = true
    })
    stage.after(5.9 * promiseMs, () => {
      for (const node of stage.others()) node.crash()
    })
  },
})

export const withReservations: readonly Schedule[] = [
  inFailures,
  inOutages,
  onStandby,
  inUpgrades,
  withJoiner,
  withLaggard,
  ...withTables,
  ...withVoterLogs,
  ...earlyEnds,
]
