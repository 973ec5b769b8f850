/** Worlds with a grace period, in which session leases outlast the lease of their node. */
import { ORDERED_PROMISE_MAX } from '@holdfast/membership'
import type { Millis } from '@holdfast/primitives'
import { NO_CUTS_MS, type SwarmOptions } from '../../world/options.ts'
import { withMovingClients } from '../failover/moves.ts'
import { type Schedule, withGrace } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'
import { stagedOnStore } from '../store/store-worlds.ts'

/** In lease durations. Enough for an election, and for waiting out the previous incarnations. */
const GRACE = 4
const ROUND = 2 * GRACE + 2

/** All nodes crash, and are back within the grace period. Programs must keep their locks. */
export const allCrashInGrace: Schedule = inRounds({
  name: 'all-crash-in-grace',
  prepare: (options) => ({ ...withLongGrace(options), mayLose: 'no lock' }),
  lengthInLeases: ROUND,
  round: (stage) => crashAll(stage, () => stage.random.below(stage.promiseMs / 4)),
})

/**
 * The same on a store. Without exclusive names the new incarnations would wait for the outage time, which
 * outlasts any grace period.
 */
export const allCrashOnStore: Schedule = inRounds({
  name: 'all-crash-on-store',
  prepare: (options) => stagedOnStore(allCrashInGrace.prepare(options), 3, 0, EXCLUSIVE),
  lengthInLeases: ROUND,
  round: (stage) => crashAll(stage, () => stage.random.below(stage.promiseMs / 4)),
})

const EXCLUSIVE = { exclusiveName: true }

/**
 * All nodes crash, and the store loses their record. The clients hang, with leases valid for the whole grace
 * period.
 */
export const recordLostInGrace: Schedule = inRounds({
  name: 'record-lost-in-grace',
  prepare: (options) => stagedOnStore(withLongGrace(options), 3),
  lengthInLeases: ROUND,
  round(stage) {
    const { promiseMs, world } = stage
    if (world.counts.rounds > 1) return
    crashAll(stage, () => 0)
    stage.after(promiseMs, () => {
      for (const { name } of world.nodes) world.givenTimings.set(name, world.options.timing)
      for (const { client } of world.workingClients) client.hang(GRACE * promiseMs)
      world.store.put(undefined)
      world.forgetEpochs()
    })
  },
})

/** All nodes crash, and one comes back during the grace period. Some clients hang until after that view. */
export const viewInGrace: Schedule = inRounds({
  name: 'view-in-grace',
  prepare: withLongGrace,
  lengthInLeases: ROUND,
  round(stage) {
    const { promiseMs, random, world } = stage
    const late = random.pick(stage.others())
    const startsInMs = promiseMs * random.pick([2.2, 2.6])
    crashAll(stage, (name) => (name === late.name ? startsInMs : 0))
    stage.after(promiseMs, () => {
      for (const { client } of world.workingClients)
        if (random.chance(1, 2)) client.hang(promiseMs * random.pick([2, 3, GRACE]))
    })
  },
})

/**
 * Three nodes leave, but a crash keeps them from handing over. A second crash begins a grace period, in which the
 * first node joins again, and the time limit of the three ends.
 */
export const oldestLeaveInGrace: Schedule = inRounds({
  name: 'oldest-leave-in-grace',
  prepare: (options) => stagedOnStore(withLongGrace(options), 5),
  lengthInLeases: ROUND,
  round(stage) {
    const { promiseMs, random, world } = stage
    const joiner = random.pick(stage.others())
    const lost = random.pick(stage.others(joiner))
    stage.after(promiseMs, () => {
      joiner.crash()
      for (const node of stage.others(joiner, lost)) node.give({ kind: 'leave' })
    })
    stage.after(4 * promiseMs, () => {
      for (const { client } of world.workingClients) client.hang(GRACE * promiseMs)
      lost.crash()
    })
    stage.after(6 * promiseMs, () => joiner.start())
  },
})

/** The crash comes one lease duration after the start of the round. */
function crashAll(stage: Stage, awayMs: (node: string) => Millis): void {
  stage.after(stage.promiseMs, () => {
    for (const node of stage.others()) {
      node.crash()
      stage.after(1 + awayMs(node.name), () => node.start())
    }
  })
}

function withLongGrace(options: SwarmOptions): SwarmOptions {
  const { promiseMs } = options.timing
  const world = withGrace(
    withMovingClients(options),
    Math.min(ORDERED_PROMISE_MAX, Math.round(GRACE * promiseMs)),
  )
  const faultMs = Math.max(world.faultMs, ROUND * promiseMs)
  return { ...world, faultMs, leasesDiffer: false, connectionMs: NO_CUTS_MS }
}
