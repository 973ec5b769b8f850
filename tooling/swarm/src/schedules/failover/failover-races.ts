/** Session failovers that race with a view change or with the death of their client. */
import type { Millis } from '@holdfast/primitives'
import type { LockMode } from '@holdfast/session/internal'
import type { WorldNode } from '../../base/world-node.ts'
import type { WorkloadOptions } from '../../client/behaviours/workload.ts'
import type { Client, ClientLock } from '../../client/contract.ts'
import { drainNode } from '../../faults/drain.ts'
import { NO_CUTS_MS, type SwarmOptions } from '../../world/options.ts'
import { type Schedule, staged, voters, withGrace } from '../script/schedule.ts'
import { hasMember, inRounds, type PathFilter, type Stage } from '../script/stage.ts'
import { lateConversions, withFailoverClients } from './failovers.ts'

/**
 * Clients fail over to a node whose lock messages are lost. Then that node is partitioned, while these
 * clients hang with its leases.
 */
export const nextNodeLost: Schedule = inRounds({
  name: 'next-node-lost',
  prepare: withFrequentFailovers,
  takesGrace: true,
  lengthInLeases: 4,
  round(stage, leader) {
    const { promiseMs, random } = stage
    const next = random.pick(stage.others(leader))
    stage.after(promiseMs, () => stage.loseLink({ from: next }))
    stage.after(promiseMs * random.pick([1.6, 1.9, 2.2]), () => {
      stage.isolate(next)
      hangClientsOf(stage, next, () => 1.2 * promiseMs)
    })
  },
})

/** A node dies, leaves or is drained. Its clients come late, and one link is slow at some time of the recovery. */
export const failoversInRecovery: Schedule = inRounds({
  name: 'failovers-in-recovery',
  prepare: withFrequentFailovers,
  takesGrace: true,
  lengthInLeases: 4,
  round(stage) {
    const { promiseMs, random, world } = stage
    const node = random.pick(stage.others())
    const way = random.pick(['dies', 'dies', 'leaves', 'is drained'])
    const from = random.pick(stage.others(...(way === 'dies' ? [node] : [])))
    const to = random.pick(stage.others(node, from))
    stage.after(promiseMs * random.pick([1, 1.4, 1.7]), () =>
      delay(stage, { from, to }, random.pick([0.5, 1, 1.5])),
    )
    stage.after(promiseMs, () => {
      hangClientsOf(stage, node, () => random.below(0.7 * promiseMs))
      if (way === 'dies') node.crash()
      else if (way === 'leaves') node.give({ kind: 'leave' })
      else stage.atEnd(drainNode(world, random, node.name))
    })
  },
})

/**
 * A node leaves, and the records for one new master are late. Meanwhile their sessions fail over to that
 * master.
 */
export const recordsComeLate: Schedule = inRounds({
  name: 'records-come-late',
  prepare: (options) => withWorkers(options, { hotNames: 20, locksMax: 4, convertShare: 0 }),
  lengthInLeases: 4,
  round(stage) {
    const { promiseMs, random } = stage
    const leaver = busiestMaster(stage)
    const to = random.pick(stage.others(leaver))
    // A failover that begins before the view is active would keep the trees closed.
    stage.after(0.8 * promiseMs, () => {
      stage.abandon(leaver)
      cutClientsOf(stage, [leaver])
    })
    stage.after(promiseMs, () => {
      delay(stage, { to }, 1)
      leaver.give({ kind: 'leave' })
    })
    stage.after(1.4 * promiseMs, () => cutClientsOf(stage, stage.others(to)))
  },
})

/**
 * A node leaves, and its transfers to one new master are late. A second view comes before them: it supersedes the
 * takeover, or it gives that master's share of the directory to others.
 */
export const viewsOvertakeRecords: Schedule = inRounds({
  name: 'views-overtake-records',
  prepare: (options) => ({
    ...staged(withWorkers(options, {}), voters(5)),
    connectionMs: 4 * options.timing.promiseMs,
  }),
  lengthInLeases: 4,
  round(stage) {
    const { promiseMs, random, world } = stage
    stage.after(promiseMs, () => {
      const leaver = busiestMaster(stage)
      const to = random.pick(stage.others(leaver))
      delay(stage, { to }, 1.5)
      leaver.give({ kind: 'leave' })
      if (random.chance(1, 3)) random.pick(stage.others(leaver, to)).crash()
      else stage.after(0.05 * promiseMs, () => stage.atEnd(drainNode(world, random, to.name)))
    })
  },
})

/**
 * A node dies with its clients. The entries of a living master are late at their new directory node, while other clients
 * reclaim locks on these names.
 */
export const entriesComeLate: Schedule = inRounds({
  name: 'entries-come-late',
  prepare(options) {
    const world = withWorkers(options, { hotNames: 20, locksMax: 4, convertShare: 0 })
    return staged(world, voters(5))
  },
  lengthInLeases: 4,
  round(stage) {
    const { promiseMs, random } = stage
    stage.after(promiseMs, () => {
      const from = busiestMaster(stage)
      const dying = random.pick(stage.others(from))
      delay(stage, { from, to: random.pick(stage.others(from, dying)) }, 1.5)
      for (const client of clientsOf(stage, [dying])) client.crash(undefined)
      dying.crash()
    })
    stage.after(1.8 * promiseMs, () => cutClientsOf(stage, stage.others()))
  },
})

/**
 * Writers convert down while the link to one master is slow. Then they fail over, so their reclaims overtake
 * these conversions.
 */
export const downConversionsOvertaken: Schedule = inRounds({
  name: 'down-conversions-overtaken',
  prepare: (options) =>
    withWorkers(options, { modes: ['PW', 'EX'], hotNames: 12, locksMax: 2, convertShare: 0 }),
  lengthInLeases: 2,
  round(stage) {
    const { promiseMs, random, world } = stage
    const from = random.pick(stage.others())
    stage.after(promiseMs, () => {
      delay(stage, { from, to: random.pick(stage.others(from)) }, 0.6)
      const down = { mode: 'NL', noQueue: false, queueFair: false } as const
      for (const client of clientsOf(stage, [from]))
        for (const lock of client.locks.values())
          client.later(0, () => client.convert(lock, { ...down, value: world.nextValue() }))
    })
    stage.after(1.15 * promiseMs, () => cutClientsOf(stage, [from]))
  },
})

/**
 * A master executes conversions and unlocks, and one node misses its responses. The master dies, and that
 * node's clients fail over.
 */
export const answersDieWithNode: Schedule = inRounds({
  name: 'answers-die-with-node',
  prepare: (options) =>
    withWorkers(options, { modes: ['PR', 'CW', 'EX'], hotNames: 20, convertShare: 0 }),
  lengthInLeases: 3,
  round(stage) {
    const { promiseMs, random } = stage
    stage.after(promiseMs, () => {
      const master = busiestMaster(stage)
      const deaf = random.pick(stage.others(master))
      const rivals = clientsOf(stage, stage.others(deaf))
      stage.loseLink({ from: master, to: deaf })
      for (const client of rivals.length > 0 ? clientsOf(stage, [deaf]) : [])
        for (const lock of client.locks.values()) giveWay(stage, client, lock, random.pick(rivals))
      stage.after(0.3 * promiseMs, () => {
        master.crash()
        cutClientsOf(stage, [deaf])
      })
    })
  },
})

const RIVAL_MODES: Partial<Record<LockMode, LockMode>> = { PR: 'CW', CW: 'PR', EX: 'EX' }

/** A writer unlocks, and its rival writes a newer value. Any other lock converts sideways, and its rival takes the new mode, too. */
function giveWay(
  { world, promiseMs }: Stage,
  client: Client,
  lock: ClientLock,
  rival: Client,
): void {
  const { resource, granted, pending, unlocking } = lock
  const mode = granted && RIVAL_MODES[granted]
  if (mode === undefined || pending !== undefined || unlocking) return
  const value = world.nextValue()
  if (mode === 'EX') client.unlock(lock, { value })
  else client.convert(lock, { mode, noQueue: false, queueFair: false, value })
  rival.later(0.05 * promiseMs, () => {
    const next = rival.request({ resource, mode, noQueue: false, useValue: true, notify: false })
    rival.later(0.15 * promiseMs, () => {
      if (next.granted === 'EX' && next.pending === undefined)
        rival.unlock(next, { value: world.nextValue() })
    })
  })
}

/**
 * A node dies. During the grace period the surviving masters grant locks, process their unlocks, and delete
 * these resources. The clients miss the responses to the unlocks, so they reclaim the locks from a directory
 * that is still closed.
 */
export const namesGoInGrace: Schedule = inRounds({
  name: 'names-go-in-grace',
  prepare(options) {
    const { promiseMs } = options.timing
    const long = { hotNames: 40, locksMax: 4, convertShare: 0, holdMs: 3 * promiseMs }
    const world = withWorkers(options, { ...long, modes: ['NL', 'NL', 'EX'] })
    return { ...withGrace(world, 2 * promiseMs), idleMs: promiseMs / 20 }
  },
  lengthInLeases: 6,
  round(stage, leader) {
    const { promiseMs, random } = stage
    const dying = random.pick(stage.others(leader))
    stage.after(promiseMs, () => dying.crash())
    stage.when(
      () => !hasMember(leader, dying),
      () => stage.after(0.2 * promiseMs, () => writeAndUnlockUnacknowledged(stage)),
    )
  },
})

/**
 * Each holder gets a token and unlocks. Some get no response. After their failovers they request the same
 * names again.
 */
function writeAndUnlockUnacknowledged(stage: Stage): void {
  const { promiseMs, random, world } = stage
  const write = { mode: 'EX', noQueue: true, queueFair: false } as const
  const again = { mode: 'EX', noQueue: false, useValue: false, notify: false } as const
  for (const client of clientsOf(stage, stage.others()))
    for (const lock of client.locks.values()) {
      const whenAtRest = (lengthInLeases: number, call: () => void): void =>
        client.later(lengthInLeases * promiseMs, () => {
          if (client.locks.get(lock.lock) === lock && !lock.pending && !lock.unlocking) call()
        })
      whenAtRest(0, () => client.convert(lock, { ...write, value: world.nextValue() }))
      whenAtRest(0.2, () => client.unlock(lock, {}))
      client.later(0.9 * promiseMs, () => client.request({ ...again, resource: lock.resource }))
    }
  stage.after(0.15 * promiseMs, () => world.jamSome(random, 0.4 * promiseMs))
}

/** A node joins, and clients fail over to it, while one member receives no new views. */
export const newcomerUnknown: Schedule = inRounds({
  name: 'newcomer-unknown',
  prepare: (options) => ({
    ...staged(withFrequentFailovers(options), [...voters(3), { name: 'n4', votes: 0, late: true }]),
    connectionMs: options.timing.promiseMs / 3,
    joinsLater: true,
  }),
  lengthInLeases: 4,
  round(stage, leader) {
    const joiner = stage.node('n4')
    const deaf = stage.random.pick(stage.others(leader, joiner))
    stage.lose(['commit', 'view', 'activate', 'propose', 'prepare', 'join-answer'], { to: deaf })
    stage.restart(joiner)
  },
})

/** Writers die while their failovers wait for a member's response. */
export const clientsDieInFailovers: Schedule = inRounds({
  name: 'clients-die-in-failovers',
  prepare(options) {
    const world = lateConversions.prepare(withFrequentFailovers(options))
    const plain = { modes: ['EX'] as const, convertShare: 30, closeShare: 0, noQueueShare: 0 }
    return { ...world, workload: { ...world.workload, ...plain }, faultMs: options.faultMs }
  },
  lengthInLeases: 3,
  round(stage) {
    const { promiseMs, random, world } = stage
    const from = random.pick(stage.others())
    const to = random.pick(stage.others(from))
    stage.after(promiseMs, () => delay(stage, { from, to }, 1))
    stage.after(1.9 * promiseMs, () => {
      const [keeper] = world.workingClients
      for (const client of clientsOf(stage, [from, to]))
        if (client !== keeper?.client) client.crash(random.below(50))
    })
  },
})

/** The lock messages on this path are lost for this many lease durations, and then retransmitted. */
function delay(stage: Stage, way: PathFilter, lengthInLeases: number): void {
  const { simulation } = stage.world
  const healsAt = simulation.now + lengthInLeases * stage.promiseMs
  stage.loseLink({ ...way, until: () => simulation.now > healsAt })
}

function busiestMaster(stage: Stage): WorldNode {
  const mastered = ({ machine }: WorldNode): number => machine?.engine.locks(1_000).length ?? 0
  return stage.others().reduce((a, b) => (mastered(a) > mastered(b) ? a : b))
}

function clientsOf({ world }: Stage, nodes: readonly WorldNode[]): readonly Client[] {
  const clients = world.workingClients.map(({ client }) => client)
  return clients.filter((client) => nodes.some(({ name }) => name === client.node))
}

function cutClientsOf(stage: Stage, nodes: readonly WorldNode[]): void {
  for (const client of clientsOf(stage, nodes)) client.cut()
}

function hangClientsOf(stage: Stage, node: WorldNode, drawMs: () => Millis): void {
  for (const client of clientsOf(stage, [node])) client.hang(drawMs())
}

/** One NL holder and seven workers use value blocks. Only the script breaks their connections. */
function withWorkers(options: SwarmOptions, change: Partial<WorkloadOptions>): SwarmOptions {
  const world = lateConversions.prepare(withFrequentFailovers(options))
  const workload = { ...world.workload, closeShare: 0, leaveShare: 0, ...change }
  return { ...world, workload, connectionMs: NO_CUTS_MS, faultMs: 12 * options.timing.promiseMs }
}

/** Eight clients hold their locks for long, and each connection lasts about one lease duration. */
export function withFrequentFailovers(options: SwarmOptions): SwarmOptions {
  const world = withFailoverClients(options)
  const clients = world.clients.flatMap((client) => [client, client, client, client])
  const more = clients.slice(world.clients.length, 8).map((client, at) => {
    const place = world.clients.length + at
    return { ...client, name: `c${place + 1}`, kind: 'worker', place } as const
  })
  return {
    ...world,
    clients: [...world.clients, ...more],
    workload: { ...world.workload, hotNames: 3, hotShare: 60 },
    connectionMs: options.timing.promiseMs,
    sessions: 'outlive',
  }
}
