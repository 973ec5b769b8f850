/** Faults under long-lived tickets and markers. These scripts need `--programs`. */
import { rollingRestarts, withMovingClients } from './moves.ts'
import type { Schedule } from './schedule.ts'
import { inRounds } from './stage.ts'
import { stagedOnStore } from './store-worlds.ts'

/** One node after the other is killed, frozen or partitioned, on voters or on a store. */
const inFailures = inRounds({
  name: 'tickets-in-failures',
  prepare: (options) => ({
    ...(options.seed % 3 === 0 ? stagedOnStore(options, 3) : withMovingClients(options)),
    faultMs: 12 * options.timing.promiseMs,
    mayLose: 'no lock',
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
  prepare: (options) => ({
    ...stagedOnStore(options, 2, 0, { hasTimeline: true }),
    reservations: options.seed % 3 === 0 ? 'kept' : 'may be lost',
  }),
  lengthInLeases: 4,
  round(stage) {
    const { world, promiseMs } = stage
    stage.after(2 * promiseMs, () => {
      const { record } = world.store
      stage.after(promiseMs, () => {
        world.store.promote(record)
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

export const withReservations: readonly Schedule[] = [inFailures, inOutages, onStandby, inUpgrades]
