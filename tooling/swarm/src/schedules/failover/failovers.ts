/** Sessions fail over to other nodes with their locks, and something fails in the middle. */

import type { WorldNode } from '../../base/world-node.ts'
import { restartGracefully } from '../../faults/absences.ts'
import { drain, drainNode } from '../../faults/drain.ts'
import type { SwarmOptions } from '../../world/options.ts'
import { runWithoutFaults, type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'

/** An operator drains a node. The lock messages of one node, to one other node or to all, are lost for a while. */
export const slowFailovers: Schedule = inRounds({
  name: 'slow-failovers',
  logsFaults: true,
  takesGrace: true,
  prepare: withFailoverClients,
  lengthInLeases: 5,
  round: (stage, leader) =>
    whenDrained(stage, leader, (drained) => {
      const { promiseMs, random, world } = stage
      const healsAt = world.simulation.now + promiseMs * random.pick([1.2, 2, 3])
      const from = random.pick([drained, ...stage.others()])
      const to = random.chance(1, 2) ? { to: random.pick(stage.others(from)) } : {}
      stage.loseLink({ from, ...to, until: () => world.simulation.now > healsAt })
    }),
})

/** An operator restarts or drains one node after the other, as in an upgrade. That must cost nothing. */
export const rollingRestarts: Schedule = inRounds({
  name: 'rolling-restarts',
  takesGrace: true,
  prepare: (options) => ({ ...withFailoverClients(options), mayLose: 'nothing' }),
  lengthInLeases: 2,
  round(stage, leader) {
    const { random, world } = stage
    // The operator waits for a node that needs more time to leave.
    if (world.nodes.some((node) => node.machine?.status(node.localNow()).state === 'leaving'))
      return
    if (random.chance(1, 4)) whenDrained(stage, leader, () => undefined)
    else restartGracefully(world, random.pick(stage.others()))
  },
})

/** The lease durations between two failures in `one-node-fails`. */
const FAILURES_APART = 8

/** One node dies, hangs or is partitioned, long after the previous one. No lock may be lost. */
export const oneNodeFails: Schedule = inRounds({
  name: 'one-node-fails',
  takesGrace: true,
  prepare: (options) => ({ ...withFailoverClients(options), mayLose: 'no lock' }),
  lengthInLeases: FAILURES_APART,
  round(stage) {
    const { promiseMs, random } = stage
    const node = random.pick(stage.others())
    stage.after(5 * promiseMs, () => {
      const way = random.below(3)
      if (way === 0) node.crash()
      else if (way === 1) stage.isolate(node)
      else node.pause()
      stage.atEnd(() => node.resume({ tick: 'before' }))
    })
  },
})

/**
 * The target node of a failover hangs. A master has reassigned some of the locks to it, and the node has not
 * learned of that.
 */
export const nextNodeFails: Schedule = inRounds({
  name: 'next-node-fails',
  logsFaults: true,
  takesGrace: true,
  prepare: withFailoverClients,
  lengthInLeases: 5,
  round: (stage, leader) =>
    whenDrained(stage, leader, (drained) => {
      const { promiseMs, random } = stage
      const next = random.pick(stage.others(drained))
      for (const from of stage.others(drained, next)) stage.loseLink({ from, to: next })
      stage.after(promiseMs * random.pick([0.1, 0.2, 0.4]), () => next.pause())
      stage.atEnd(() => next.resume({ tick: 'before' }))
    }),
})

/** The connections of clients break often, while the lock messages between two nodes are late. The view stays. */
export const brokenFailovers: Schedule = inRounds({
  name: 'broken-failovers',
  logsFaults: true,
  takesGrace: true,
  prepare(options) {
    const world = withFailoverClients(options)
    const { promiseMs } = options.timing
    const workload = { ...world.workload, convertShare: 80, holdMs: promiseMs, hotShare: 50 }
    return { ...world, workload, connectionMs: promiseMs, faultMs: 20 * promiseMs }
  },
  lengthInLeases: 2,
  round: delayLink,
})

/**
 * Workers convert a few locks up and down, and write values. Their messages to a master are late, while
 * connections break and sessions end. So locks are reclaimed before the master knows their current mode.
 */
export const lateConversions: Schedule = inRounds({
  name: 'late-conversions',
  prepare(options) {
    const world = brokenFailovers.prepare(options)
    const { promiseMs } = options.timing
    const modes = ['CR', 'PR', 'PW', 'EX'] as const
    const values = { useValueShare: 100, writeShare: 90, notifyShare: 100, giveWayShare: 0 }
    const plain = { rangeShare: 0, ownerShare: 0, noQueueShare: 50, closeShare: 3 }
    const names = { spaces: ['a'], hotNames: 6, hotShare: 100, locksMax: 3 }
    const pace = { convertShare: 90, thinkMs: promiseMs / 8, holdMs: promiseMs / 2 }
    const terms = { ...world.workload.terms, keep: 0, tellHolders: 100 }
    const workload = { ...world.workload, ...values, ...plain, ...names, ...pace, modes, terms }
    const clients = options.clients.map((client, place) => {
      return { ...client, kind: place === 0 ? 'keeper' : 'worker', place } as const
    })
    return { ...world, workload, clients }
  },
  lengthInLeases: 1.5,
  round: delayLink,
})

/**
 * A master dies after its lock messages to one node have been lost for a while, so that node's reclaims are
 * still pending.
 */
export const masterDiesUnheard: Schedule = inRounds({
  name: 'master-dies-unheard',
  prepare(options) {
    const world = lateConversions.prepare(options)
    const holdMs = 4 * options.timing.promiseMs
    const workload = {
      ...world.workload,
      modes: ['CR', 'PR'] as const,
      convertShare: 0,
      closeShare: 0,
      locksMax: 12,
      holdMs,
    }
    return { ...world, workload, connectionMs: 20 * holdMs, faultMs: 2 * world.faultMs }
  },
  lengthInLeases: 7,
  round(stage) {
    const { promiseMs, random, world } = stage
    const master = random.pick(stage.others())
    const to = random.pick(stage.others(master))
    const drained = random.pick(stage.others(master, to))
    stage.after(2.6 * promiseMs, () => stage.loseLink({ from: master, to }))
    stage.after(3 * promiseMs, () => stage.atEnd(drainNode(world, random, drained.name)))
    stage.after(3.3 * promiseMs, () => master.crash())
  },
})

/**
 * Sessions with persistent locks fail over constantly, and the nodes clean up the earlier routes lock by
 * lock.
 */
export const estatesFailOver: Schedule = {
  name: 'estates-fail-over',
  prepare(options) {
    const world = withFailoverClients(options)
    const clients = options.clients.map(
      (client, place) => ({ ...client, kind: 'testator', place }) as const,
    )
    return { ...world, clients, portion: 1, connectionMs: options.timing.promiseMs / 4 }
  },
  run: runWithoutFaults,
}

/**
 * Sessions with persistent locks fail over, while the lock messages of one node are late. Some clients hang
 * for about one lease duration.
 */
export const estatesLag: Schedule = inRounds({
  name: 'estates-lag',
  takesGrace: true,
  prepare(options) {
    const world = estatesFailOver.prepare(options)
    const { promiseMs } = options.timing
    const workload = {
      ...world.workload,
      spaces: ['a'],
      thinkMs: promiseMs / 2,
      holdMs: 4 * promiseMs,
      soleHeirs: options.seed % 3 > 0,
    }
    const pace = { connectionMs: 2 * promiseMs, faultMs: 30 * promiseMs }
    return { ...world, ...pace, workload }
  },
  lengthInLeases: 5,
  round(stage) {
    const { promiseMs, random, world } = stage
    const { client } = random.pick(world.workingClients)
    stage.after(promiseMs, () => client.hang((promiseMs * (50 + random.below(50))) / 100))
    stage.after(2 * promiseMs, () => stage.loseLink({ from: random.pick(stage.others()) }))
  },
})

/**
 * Workers hold persistent locks, and their failovers outlast their leases. No client adopts before the end,
 * so each orphan must keep blocking the other workers.
 */
export const estatesComeLate: Schedule = inRounds({
  name: 'estates-come-late',
  prepare(options) {
    const world = lateConversions.prepare(options)
    const terms = { ...world.workload.terms, persistent: 60 }
    const holdMs = 2 * options.timing.promiseMs
    return {
      ...world,
      workload: { ...world.workload, terms, holdMs, convertShare: 0, closeShare: 0 },
    }
  },
  lengthInLeases: 2,
  round: delayLink,
})

/** The connections of clients break often, in a world with its own nodes, network and faults. */
export const failoversInFaults: Schedule = {
  name: 'failovers-in-faults',
  hasDrawnFaults: true,
  prepare(options) {
    const { workload } = withFailoverClients(options)
    return {
      ...options,
      workload: { ...workload, convertShare: 60 },
      connectionMs: 2 * options.timing.promiseMs,
    }
  },
  run: runWithoutFaults,
}

/** Clients hold their locks for long. */
export function withFailoverClients(options: SwarmOptions): SwarmOptions {
  const { workload, timing } = options
  const terms = { ...workload.terms, demote: 30 }
  return {
    ...staged(options, voters(3)),
    workload: { ...workload, terms, holdMs: 2 * timing.promiseMs, hotShare: 90 },
  }
}

/** The lock messages of one node to another one are lost for a while, and then sent again. */
export function delayLink(stage: Stage): void {
  const { promiseMs, random, world } = stage
  const healsAt = world.simulation.now + promiseMs * random.pick([0.5, 1, 1.5])
  const from = random.pick(stage.others())
  const to = random.pick(stage.others(from))
  stage.loseLink({ from, to, until: () => world.simulation.now > healsAt })
}

function whenDrained(stage: Stage, leader: WorldNode, action: (drained: WorldNode) => void): void {
  const resume = drain(stage.world, stage.random)
  if (resume !== undefined) stage.atEnd(resume)
  const drained = () => leader.machine?.view?.members.find((member) => member.drained)?.node
  stage.when(
    () => drained() !== undefined,
    () => action(stage.node(drained() ?? '')),
  )
}

/** All nodes refuse new locks and sessions, and one of them dies or leaves. No lock may be lost. */
export const fullNodesFail: Schedule = inRounds({
  name: 'full-nodes-fail',
  prepare: (options) => ({ ...oneNodeFails.prepare(options), locksMax: 8 }),
  lengthInLeases: 8,
  round(stage) {
    const { promiseMs, random } = stage
    const failing = random.pick(stage.others())
    stage.after(5 * promiseMs, () => {
      for (const node of stage.others(failing)) {
        node.give({ kind: 'memory', isShort: true })
        stage.atEnd(() => node.give({ kind: 'memory', isShort: false }))
      }
      if (random.chance(2, 3)) failing.crash()
      else failing.give({ kind: 'leave' })
    })
  },
})
