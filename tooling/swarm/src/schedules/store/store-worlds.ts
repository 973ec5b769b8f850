/** Worlds with store-based membership: with random faults, and with faults that must not lose any lock. */
import { createRandom, type Millis } from '@holdfast/primitives'
import { drawWithin } from '@holdfast/simulator'
import { type FaultName, faultNames, storeFaultNames } from '../../base/fault-names.ts'
import type { WorldNode } from '../../base/world-node.ts'
import { drawFaults } from '../../faults/draw-faults.ts'
import type { StoreSetup, SwarmOptions } from '../../world/options.ts'
import { runWithoutFaults, type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'

/**
 * The outage time, in lease durations. It is shorter than in production, so that a short world outlasts it.
 */
export const OUTAGE = 5

/** Takes all votes away, and gives the world a store. */
function onStore(options: SwarmOptions, change: Partial<StoreSetup> = {}): SwarmOptions {
  const { promiseMs, heartbeatMs } = options.timing
  const lengths = { outageMs: OUTAGE * promiseMs, aloneMs: 2.5 * promiseMs }
  return {
    ...options,
    store: {
      ...lengths,
      exclusiveName: false,
      outagesDiffer: false,
      sharesMachine: false,
      keepsPods: false,
      tmp: 'new',
      isOnLoopback: false,
      addressesDiffer: false,
      hasTimeline: false,
      latencyMs: heartbeatMs / 50,
      ...change,
    },
    nodes: options.nodes.map((node) => ({ ...node, votes: 0, witness: false })),
    genesis: [],
    tieBreaker: undefined,
    warmUpMs: options.warmUpMs + promiseMs,
    boundMs: options.boundMs + 3 * lengths.outageMs,
  }
}

/** A quiet world with so many nodes on a store. The `late` ones start when the script says so. */
export function stagedOnStore(
  options: SwarmOptions,
  count: number,
  late = 0,
  change: Partial<StoreSetup> = {},
): SwarmOptions {
  const nodes = voters(count + late).map((node, index) => ({ ...node, late: index >= count }))
  return { ...onStore(staged(options, nodes), change), fencing: false, tokensPerView: 2 ** 27 }
}

const aboutVoters = /disk|voters|tie-breaker|^remove|^replace/

export const storeFaultsDrawn: Schedule = {
  name: 'store-faults',
  hasDrawnFaults: true,
  prepare(options) {
    const random = createRandom(`${options.seed}/store options`)
    const { timing } = options
    const share = random.pick([1, 3, 6])
    const names: readonly FaultName[] = [
      ...faultNames.filter((name) => !aboutVoters.test(name) && random.chance(share, 10)),
      ...storeFaultNames.filter(() => random.chance(1, 2)),
    ]
    const faultMs = Math.max(options.faultMs, 2 * OUTAGE * timing.promiseMs)
    const outlast = (ms: Millis): Millis =>
      random.chance(1, 5) ? ms + OUTAGE * timing.promiseMs : ms
    const faults = drawFaults(random, { timing, lengthMs: faultMs }, names).map((fault) => ({
      ...fault,
      lengthMs: outlast(fault.lengthMs),
    }))
    const change = {
      exclusiveName: random.chance(1, 3),
      outagesDiffer: random.chance(1, 4),
      latencyMs: timing.heartbeatMs / random.pick([4, 50]),
      sharesMachine: random.chance(1, 3),
      isOnLoopback: random.chance(1, 2),
      addressesDiffer: random.chance(1, 4),
      hasTimeline: random.chance(3, 4),
      keepsPods: random.chance(1, 2),
      tmp: random.pick(['new', 'kept', 'shared'] as const),
    }
    return { ...onStore(options, change), faults, faultMs, calm: false }
  },
  run: runWithoutFaults,
}

/** Fails the world when one of these nodes loses its lease, or terminates, within `forMs`. */
export function expectNoStop(
  stage: Stage,
  forMs: Millis,
  nodes: readonly WorldNode[] = stage.others(),
): void {
  const { simulation, report } = stage.world
  const until = simulation.now + forMs
  for (const node of nodes) {
    const { machine } = node
    const poll = (): void => {
      const leftMs = machine?.membership.leaseRemaining(node.localNow()) ?? 0
      const sentence = `${node.name} has stopped`
      if (leftMs === 0) report({ kind: 'lost-lock', checker: 'service-stays', sentence })
      else if (simulation.now < until) stage.after(Math.min(leftMs, stage.promiseMs / 10), poll)
    }
    poll()
  }
}

/**
 * The store is unavailable for most of the outage time, or only one member reaches it for longer than that.
 */
export const storeAway: Schedule = inRounds({
  name: 'store-away',
  prepare: (options) => ({ ...stagedOnStore(options, 3), mayLose: 'nothing' }),
  lengthInLeases: 2 * OUTAGE,
  round(stage) {
    const { world, random, promiseMs } = stage
    const spared = random.pick([undefined, ...stage.others()])
    const names = stage.others(spared).map(({ name }) => name)
    const heal = world.store.cut(names, random.pick(['loudly', 'silently'] as const))
    stage.atEnd(heal)
    if (spared === undefined) stage.after((OUTAGE - 2.5) * promiseMs, heal)
    expectNoStop(stage, 2 * OUTAGE * promiseMs)
  },
})

/** Each request, or each write, takes up to a quarter of the outage time, which is short here beside a lease. */
export const storeSlow: Schedule = inRounds({
  name: 'store-slow',
  prepare: (options) => ({ ...stagedOnStore(options, 3), mayLose: 'nothing' }),
  lengthInLeases: 2 * OUTAGE,
  round(stage) {
    const { world, random, promiseMs } = stage
    const ms = (OUTAGE * promiseMs) / random.pick([4, 5])
    const delay = random.pick([{ lateMs: ms }, { answerLateMs: ms }])
    const readsToo = random.chance(1, 2)
    stage.atEnd(world.store.install((_, { swap }) => (swap || readsToo ? delay : undefined)))
    expectNoStop(stage, 2 * OUTAGE * promiseMs)
  },
})

/** The part of the outage time that each call may take, as the manual says. */
const BEARABLE = 0.4

/**
 * Each call waits in the queue of a pooler, so a read waits twice and a lost race three times. The waits are even,
 * random, all or nothing, or come in bursts.
 */
export const storeOverloaded: Schedule = inRounds({
  name: 'store-overloaded',
  prepare(options) {
    const random = createRandom(`${options.seed}/overload`)
    const { promiseMs } = options.timing
    const store = {
      outageMs: random.pick([1, 1, 2]) * OUTAGE * promiseMs,
      aloneMs: (10 / 3) * promiseMs,
      hasTimeline: true,
    }
    const quiet = stagedOnStore(options, random.pick([1, 2, 3, 3, 5]), 0, store)
    return { ...quiet, faultMs: 6 * OUTAGE * promiseMs, mayLose: 'nothing' }
  },
  lengthInLeases: 6 * OUTAGE,
  round(stage) {
    const { world, random, promiseMs } = stage
    const { outageMs = 0, aloneMs = 0 } = world.options.store ?? {}
    const ms = (world.nodes.length === 1 ? aloneMs : outageMs) * BEARABLE * random.pick([0.6, 1, 1])
    const queueMs = random.pick([
      (): Millis => ms,
      (): Millis => drawWithin(random, ms),
      (): Millis => random.pick([0, ms]),
      (): Millis => (world.simulation.now % (4 * ms) < 3 * ms ? ms : 0),
    ])
    stage.after(drawWithin(random, promiseMs), () =>
      stage.atEnd(world.store.install(() => ({ queueMs }))),
    )
    expectNoStop(stage, 6 * OUTAGE * promiseMs)
  },
})

/**
 * An operator deletes the record of a healthy cluster, or restores an old one. A node starts at that moment.
 */
export const recordGoesBack: Schedule = inRounds({
  name: 'record-goes-back',
  prepare: (options) => ({ ...stagedOnStore(options, 2, 2), mayLose: 'nothing' }),
  lengthInLeases: 2 * OUTAGE,
  round(stage) {
    const { world, random, promiseMs } = stage
    const backup = random.pick([undefined, world.store.record])
    stage.node('n3').start()
    stage.after(2 * promiseMs, () => {
      expectNoStop(stage, (OUTAGE + 2) * promiseMs)
      world.store.put(backup)
      stage.node('n4').start()
      stage.expectService(2 * promiseMs, world.nodes)
    })
  },
})

/** All nodes die, and the record is deleted or restored. The fencing tokens must still rise. */
export const storeForgets: Schedule = inRounds({
  name: 'store-forgets',
  prepare: (options) => stagedOnStore(options, 3),
  lengthInLeases: 7,
  round(stage) {
    const { world, random, promiseMs } = stage
    const backup = random.pick([undefined, world.store.record])
    if (world.counts.rounds > 1) return
    stage.restart(random.pick(world.nodes))
    stage.after(4 * promiseMs, () => {
      for (const node of world.nodes) {
        node.crash()
        world.givenTimings.set(node.name, world.options.timing)
      }
      world.store.put(backup)
      world.forgetEpochs()
    })
  },
})
