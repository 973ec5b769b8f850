/** A single-node cluster restarts, and saves a list of its sessions for the next incarnation. */
import type { SavedSession } from '@holdfast/lock-engine/internal'
import { createRandom, type Millis } from '@holdfast/primitives'
import { pathKey } from '../../base/path-key.ts'
import type { WorldNode } from '../../base/world-node.ts'
import { hasLocksBelow } from '../../client/behaviours/behaviour.ts'
import { NO_CUTS_MS, type SwarmOptions } from '../../world/options.ts'
import type { World } from '../../world/world.ts'
import { withFailoverClients } from '../failover/failovers.ts'
import { type Schedule, type StagedNode, staged, voters, withTimeout } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'

/** How many lease durations the next incarnation waits for the saved sessions. */
const KEPT = 3
/** The longest `restartMs`. */
const LONG_MS: Millis = 10_000
/** The time that two starts take to become leader, whatever the timing. */
const STARTS_MS: Millis = 1_200

/** The node is soon back, and nothing else fails. Programs must lose nothing. */
export const upgradedAlone: Schedule = inRounds({
  name: 'upgraded-alone',
  prepare: (options) => ({
    ...singleNode(options, [], LONG_MS),
    mayLose: 'nothing',
    connectionMs: NO_CUTS_MS,
  }),
  lengthInLeases: KEPT + 2,
  round: (_, node) => node.give({ kind: 'leave' }),
})

/** The disk is slow, the node is back late, and some clients hang meanwhile. Either incarnation may crash. */
export const restartsAlone: Schedule = inRounds({
  name: 'restarts-alone',
  prepare(options) {
    const world = singleNode(options)
    return { ...world, faultMs: 3 * world.faultMs }
  },
  lengthInLeases: 3 * KEPT,
  round: restart,
})

/** A second node joins before, during or after the restart. It may be gone again when the first one saves. */
export const joinedWhileAlone: Schedule = inRounds({
  name: 'joined-while-alone',
  logsFaults: true,
  prepare: (options) => ({
    ...singleNode(options, [{ name: 'n2', votes: 1, late: true }]),
    joinsLater: true,
  }),
  lengthInLeases: 3 * KEPT,
  round(stage, node) {
    const { promiseMs, random, world } = stage
    if (world.counts.rounds > 1) return
    const second = stage.node('n2')
    // The drain timeout expires half a lease duration after the request to leave.
    const savesInMs = 3 * promiseMs
    const joinsInMs = savesInMs + promiseMs * random.pick([-3, -0.3, -0.1, 0, 0.5])
    stage.after(savesInMs - promiseMs / 2, () => restart(stage, node))
    stage.after(joinsInMs + random.below(promiseMs / 4), () => second.start())
    stage.after(savesInMs - random.below(2 * promiseMs), () => {
      const way = random.below(3)
      if (way === 0) stage.isolate(second)
      if (way !== 1) return
      // If both leave as members, neither saves, and no node stays.
      if (second.machine?.view !== undefined) world.faultLog.add({ kind: 'severe' }, 3 * promiseMs)
      second.give({ kind: 'leave', permanent: true })
    })
  },
})

/**
 * The operator restores a backup of the data directory, with values and orphans that the node saved long ago.
 */
export const restoredAlone: Schedule = inRounds({
  name: 'restored-alone',
  prepare(options) {
    const world = singleNode(options)
    // The wall clock stays ahead of the views only while there are fewer than eight per second.
    const workload = writerWorkload(world)
    return { ...world, workload, tokensPerView: 2_000, faultMs: 5 * world.nodeLimits.restartMs }
  },
  lengthInLeases: 100,
  round(stage, node) {
    const { world } = stage
    const restore = (backup: unknown): void =>
      stage.after(2 * world.options.nodeLimits.restartMs, () => {
        node.crash()
        node.disk.record = backup
        world.forgetEpochs()
        for (const resource of savedIn(backup)) world.restoresOrphan(resource)
        // These nodes have no restart files, so the operator waits until all session leases of the last
        // incarnation have expired.
        stage.after(world.options.nodeLimits.restartMs, () => node.start())
      })
    node.give({ kind: 'leave', timeOfDay: world.simulation.now })
    stage.when(
      () => Object(node.disk.record).saved?.values !== undefined,
      () => restore(node.disk.record),
    )
  },
})

/** The resources of the locks in a record. */
function savedIn(record: unknown): readonly string[] {
  const sessions: readonly SavedSession[] = Object(record).saved.orphans ?? []
  return sessions.flatMap(({ locks, bequests = [] }) => {
    const all = [...locks, ...bequests]
    const keyOf = ({ resource, parent }: (typeof all)[number]): string => {
      const above = all.find(({ lock }) => lock === parent)
      return above === undefined ? pathKey(resource) : `${keyOf(above)}/${resource.name}`
    }
    return all.map(keyOf)
  })
}

/**
 * The node crashes, and is back at once. Programs must keep their locks.
 */
export const killedAlone: Schedule = inRounds({
  name: 'killed-alone',
  prepare: (options) => ({
    ...withSavedSessions(singleNode(options, [], LONG_MS)),
    needsFullTimeout: true,
    mayLose: 'no lock',
    crashesAlone: whereClientsRun(options),
    connectionMs: NO_CUTS_MS,
  }),
  lengthInLeases: 3 * KEPT,
  round: (stage, node) =>
    stage.after(stage.random.below(stage.promiseMs), () => stage.restart(node)),
})

/**
 * The node crashes while its disk is slow or failing, while it shuts down, or while another node contacts it.
 * Some programs miss its last events, and the node may close their connections while it still runs.
 */
export const crashesAlone: Schedule = inRounds({
  name: 'crashes-alone',
  prepare(options) {
    const world = withSavedSessions(singleNode(options))
    const workload = hasWriters(options) ? writerWorkload(world) : world.workload
    return {
      ...world,
      workload,
      crashesAlone: whereClientsRun(options),
      faultMs: 3 * world.faultMs,
    }
  },
  lengthInLeases: 3 * KEPT,
  round(stage, node) {
    const { promiseMs, random, world } = stage
    const latency = { kind: 'constant', ms: promiseMs * random.pick([0.001, 0.05]) } as const
    const { restartMs } = world.options.nodeLimits
    const isContacted = random.chance(1, 3)
    const crashesInMs = isContacted ? restartMs * random.pick([0.4, 0.55]) : random.below(restartMs)
    const from = { node: 'stranger', incarnation: '0000000000000000' }
    const jamMs = promiseMs * random.pick([0.05, 0.3])
    const jamsInMs = random.pick([0, Math.max(0, crashesInMs - jamMs * 0.9)])
    node.disk.setBehaviour({ latency, failurePerMille: 0 })
    stage.atEnd(() => node.disk.setBehaviour(world.options.disk))
    stage.abandon(node)
    stage.after(jamsInMs, () => {
      node.disk.setBehaviour({ latency, failurePerMille: random.pick([0, 700, 1_000]) })
      world.jamSome(random, jamMs)
      if (hasWriters(world.options))
        for (const part of [0, 0.4]) stage.after(part * jamMs, () => writeValues(world))
    })
    if (isContacted) node.give({ kind: 'packet', from, packet: { datagrams: [] } })
    if (random.chance(1, 5))
      stage.after(random.below(crashesInMs + 1), () => node.give({ kind: 'leave' }))
    stage.after(crashesInMs, () => {
      node.crash()
      node.disk.setBehaviour({ latency, failurePerMille: 0 })
      stage.after(promiseMs * random.pick([0.1, 0.1, 1, KEPT]), () => startAgain(stage, node))
    })
  },
})

/** One client hangs with a long lease. Meanwhile the node crashes twice. */
export const crashesTwiceAlone: Schedule = inRounds({
  name: 'crashes-twice-alone',
  prepare: (options) => withSavedSessions(withLongLeases(options)),
  lengthInLeases: 20,
  round(stage, node) {
    const { promiseMs, random, world } = stage
    stage.after(3 * promiseMs, () => {
      const holders = world.workingClients.filter(({ client }) => client.locks.size > 0)
      if (holders.length > 0) random.pick(holders).client.hang(LONG_MS)
      for (const part of [0.15, 0.3]) stage.after(part * LONG_MS, () => stage.restart(node))
    })
  },
})

/** Two nodes join, and the first one dies as soon as they can continue without it. The clients hang then. */
export const outvotedAlone: Schedule = inRounds({
  name: 'outvoted-alone',
  prepare(options) {
    const late = ['n2', 'n3'].map((name) => ({ name, votes: 1, late: true }))
    return { ...withLongLeases(options, late), joinsLater: true }
  },
  lengthInLeases: 40,
  round(stage, first) {
    const { promiseMs, world } = stage
    if (world.counts.rounds > 1) return
    stage.after(3 * promiseMs, () => {
      for (const node of world.nodes) node.start()
    })
    stage.when(
      () => world.nodes.every(({ machine }) => machine?.view?.voters.length === 3),
      () => {
        for (const { client } of world.workingClients) client.hang(3 * promiseMs)
        first.crash()
      },
    )
  },
})

/** The node shuts down gracefully, and its disk is slow. Meanwhile the clients try to write values. */
export const writesWhileSaving: Schedule = inRounds({
  name: 'writes-while-saving',
  prepare(options) {
    const world = upgradedAlone.prepare(options)
    const { promiseMs } = options.timing
    const pace = { thinkMs: promiseMs / 10, holdMs: promiseMs / 20, writeShare: 90 }
    const disk = { ...world.disk, latency: { kind: 'constant', ms: promiseMs / 5 } } as const
    return { ...world, disk, workload: { ...writerWorkload(world), ...pace }, sessions: 'outlive' }
  },
  lengthInLeases: KEPT + 2,
  round: (stage, node) => stage.after(stage.promiseMs, () => node.give({ kind: 'leave' })),
})

function withLongLeases(options: SwarmOptions, late: readonly StagedNode[] = []): SwarmOptions {
  const world = singleNode(options, late, LONG_MS)
  return { ...world, sessions: 'outlive', connectionMs: NO_CUTS_MS, faultMs: 2 * LONG_MS }
}

const whereClientsRun = ({ seed }: SwarmOptions): 'near' | 'afar' =>
  createRandom(`${seed}/afar`).chance(1, 3) ? 'afar' : 'near'

const hasWriters = ({ seed }: SwarmOptions): boolean => createRandom(`${seed}/writers`).chance(1, 3)

/** The clients take turns at a few resources, and read their values. */
function writerWorkload({ workload }: SwarmOptions): SwarmOptions['workload'] {
  const shares = { hotShare: 100, useValueShare: 100, rangeShare: 0, ownerShare: 0 }
  return { ...workload, ...shares, modes: ['EX'], hotNames: 3, locksMax: 2 }
}

/** Each client unlocks its locks in EX, and writes their values. */
function writeValues(world: World): void {
  for (const { client } of world.workingClients) {
    client.later(0, () => {
      for (const lock of [...client.locks.values()]) {
        const isWriter = lock.granted === 'EX' && lock.useValue && lock.pending === undefined
        if (isWriter && !hasLocksBelow(client, lock))
          client.unlock(lock, { value: world.nextValue() })
      }
    })
  }
}

function restart(stage: Stage, node: WorldNode): void {
  const { promiseMs, random, world } = stage
  const ms = promiseMs * random.pick([0.001, 0.05])
  node.disk.setBehaviour({ latency: { kind: 'constant', ms }, failurePerMille: 0 })
  stage.atEnd(() => node.disk.setBehaviour(world.options.disk))
  stage.abandon(node)
  node.give({ kind: 'leave' })
  if (random.chance(1, 5))
    stage.when(
      () => hasSaved(node),
      () => node.crash(),
    )
  stage.when(
    () => node.state === 'down',
    () => stage.after(promiseMs * random.pick([0.1, 0.1, 1, KEPT]), () => startAgain(stage, node)),
  )
}

function startAgain(stage: Stage, node: WorldNode): void {
  const { promiseMs, random, world } = stage
  const hangMs = world.options.nodeLimits.restartMs * random.pick([0.3, 1])
  for (const { client } of world.workingClients) if (random.chance(1, 3)) client.hang(hangMs)
  world.abandoned.delete(node.name)
  node.start()
  stage.after(STARTS_MS / 2 + promiseMs * random.pick([-0.1, 0.1, 0.5, 1]), () => {
    const way = random.below(4)
    if (way === 0) stage.restart(node)
    else if (way === 1) node.give({ kind: 'leave' })
  })
}

function hasSaved({ disk }: WorldNode): boolean {
  return typeof disk.record === 'object' && disk.record !== null && 'saved' in disk.record
}

/** Only a session with an extension is on the disk when the node crashes. */
function withSavedSessions(world: SwarmOptions): SwarmOptions {
  return withTimeout(world, world.nodeLimits.restartMs / world.timing.promiseMs)
}

function singleNode(
  options: SwarmOptions,
  late: readonly StagedNode[] = [],
  restartMs: Millis = Math.min(LONG_MS, Math.round(KEPT * options.timing.promiseMs) + STARTS_MS),
): SwarmOptions {
  const { promiseMs } = options.timing
  return {
    ...staged(withFailoverClients(options), [...voters(1), ...late]),
    nodeLimits: { sessionLeaseMs: restartMs, drainMs: promiseMs / 2, restartMs },
    leasesDiffer: false,
    boundMs: options.boundMs + restartMs,
    connectionMs: 10 * promiseMs,
  }
}
