/** Worlds with a long session timeout, in which session leases outlast the lease of their node. */
import type { Millis } from '@holdfast/primitives'
import type { WorldNode } from '../../base/world-node.ts'
import { changeTiming } from '../../faults/admin-commands.ts'
import { NO_CUTS_MS, type SwarmOptions } from '../../world/options.ts'
import { withFailoverClients } from '../failover/failovers.ts'
import { type Schedule, staged, voters, withGrace, withTimeout } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'
import { forbid } from '../store/store-copies.ts'
import { stagedOnStore } from '../store/store-worlds.ts'

/** In lease durations. Enough for an election, and for waiting out the previous incarnations. */
const GRACE = 4
const ROUND = 2 * GRACE + 2

/** All nodes crash, and are back within the session timeout. Programs must keep their locks. */
export const allCrashInGrace: Schedule = inRounds({
  name: 'all-crash-in-grace',
  prepare: (options) => ({ ...withLongTimeout(options), mayLose: 'no lock' }),
  lengthInLeases: ROUND,
  round: (stage) => crashAll(stage, () => stage.random.below(stage.promiseMs / 4)),
})

/**
 * The same on a store. Without exclusive names the new incarnations would wait for the outage time, which
 * outlasts any session timeout.
 */
export const allCrashOnStore: Schedule = inRounds({
  name: 'all-crash-on-store',
  prepare: (options) => stagedOnStore(allCrashInGrace.prepare(options), 3, 0, EXCLUSIVE),
  lengthInLeases: ROUND,
  round: (stage) => crashAll(stage, () => stage.random.below(stage.promiseMs / 4)),
})

const EXCLUSIVE = { exclusiveName: true }

/**
 * All nodes crash, and the store loses their record. The clients hang, with leases valid for the whole session
 * timeout.
 */
export const recordLostInGrace: Schedule = inRounds({
  name: 'record-lost-in-grace',
  prepare: (options) => stagedOnStore(withLongTimeout(options), 3),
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

/** All nodes crash, and one comes back during the wait for them. Some clients hang until after that view. */
export const viewInGrace: Schedule = inRounds({
  name: 'view-in-grace',
  prepare: withLongTimeout,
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
 * Three nodes leave, but a crash keeps them from handing over. A second crash begins a wait for sessions, in which the
 * first node joins again, and the time limit of the three ends.
 */
export const oldestLeaveInGrace: Schedule = inRounds({
  name: 'oldest-leave-in-grace',
  prepare: (options) => stagedOnStore(withLongTimeout(options), 5),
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

/**
 * A node of 0.5.0 would lengthen its leases by an agreed grace period. So after its crash nobody may take over for that
 * long, although the leader has converted the timing meanwhile.
 */
export const graceOfAnOlderNode: Schedule = inRounds({
  name: 'grace-of-an-older-node',
  prepare: (options) => withGrace(staged(options, voters(3)), 2 * options.timing.promiseMs),
  lengthInLeases: ROUND,
  round(stage) {
    const { promiseMs, random, world } = stage
    const { simulation, options } = world
    const lost = random.pick(stage.others())
    const hasGrace = (): boolean => Boolean(lost.machine?.view?.timing.graceMs)
    changeTiming(world, random, options.timing)
    stage.when(hasGrace, () => {
      const [epoch, reliedOnUntil] = [
        lost.machine?.view?.epoch ?? 0,
        simulation.now + 2.5 * promiseMs,
      ]
      const hasTakenOver = ({ machine }: WorldNode): boolean =>
        machine?.view?.members.every(({ node }) => node !== lost.name) === true &&
        machine.view.epoch > epoch &&
        machine.recovery.describe() === undefined
      stage.abandon(lost)
      lost.crash()
      forbid(stage, 'a recovery has ended within the grace period', () => {
        return simulation.now < reliedOnUntil && stage.others(lost).some(hasTakenOver)
      })
    })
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

function withLongTimeout(options: SwarmOptions): SwarmOptions {
  const { promiseMs } = options.timing
  const world = withTimeout(withFailoverClients(options), GRACE + 1)
  const faultMs = Math.max(world.faultMs, ROUND * promiseMs)
  return {
    ...world,
    faultMs,
    needsFullTimeout: true,
    leasesDiffer: false,
    connectionMs: NO_CUTS_MS,
  }
}
