/** What the session timeout promises with the default timing, on voters, on a store and on a single voter. */
import { TIMING_DEFAULT } from '@holdfast/membership'
import { createRandom, type Millis } from '@holdfast/primitives'
import { drawWithin } from '@holdfast/simulator'
import type { WorldNode } from '../../base/world-node.ts'
import { missingView } from '../../world/conditions.ts'
import type { SwarmOptions } from '../../world/options.ts'
import { Holder } from '../script/holder.ts'
import { type Schedule, staged, voters, withTimeout } from '../script/schedule.ts'
import type { Stage } from '../script/stage.ts'
import { cutFromStore, once } from '../store/store-failovers.ts'
import { stagedOnStore } from '../store/store-worlds.ts'

export type Cluster = (options: SwarmOptions) => SwarmOptions

export const OUTAGE_MS = 60_000
const SEVERAL: readonly Cluster[] = [
  (options) => staged(options, voters(3)),
  (options) => stagedOnStore(options, 3, 0, { outageMs: OUTAGE_MS }),
]
const ALL: readonly Cluster[] = [
  ...SEVERAL,
  (options) => staged(options, voters(5)),
  (options) => stagedOnStore(options, 1, 0, { outageMs: OUTAGE_MS }),
  (options) => ({
    ...staged(options, voters(1)),
    nodeLimits: { ...options.nodeLimits, restartMs: 10_000 },
  }),
]

function withDefaults(options: SwarmOptions): SwarmOptions {
  return {
    ...options,
    timing: TIMING_DEFAULT,
    nodeLimits: { sessionLeaseMs: 10_000, drainMs: 1_000, restartMs: 0 },
    nodes: [],
    clients: [],
    leasesDiffer: false,
    fencing: false,
    tokensPerView: 2 ** 27,
    portion: 1_000,
    warmUpMs: 5_000,
    boundMs: 35_000,
    mayLose: 'no lock',
    needsFullTimeout: true,
  }
}

interface Scene {
  readonly node: WorldNode
  /** The holder at that node, whose names have the node's name as their stem. */
  readonly holder: Holder
}

/** One round of so many lease durations, on one of these clusters with the default timing. */
export function withDefaultTiming(
  name: string,
  lengthInLeases: number,
  clusters: readonly Cluster[],
  play: (stage: Stage) => void,
): Schedule {
  const prepare: Cluster = (options) =>
    withTimeout(createRandom(`${options.seed}/cluster`).pick(clusters)(options))
  const script = once(name, lengthInLeases, prepare, play)
  return { ...script, prepare: (options) => script.prepare(withDefaults(options)) }
}

/** Each node has a holder. After the fault, all but the one that `fail` returns must still have their locks. */
function bounded(
  name: string,
  clusters: readonly Cluster[],
  fail: (stage: Stage, scene: Scene) => unknown,
): Schedule {
  return withDefaultTiming(name, 6, clusters, (stage) => {
    const { world, random } = stage
    const scenes = world.nodes.map((node) => ({ node, holder: new Holder(stage, node, node.name) }))
    for (const { holder } of scenes) holder.nodes = world.nodes
    stage.after(2_000 + random.below(1_000), () => {
      const killed = fail(stage, random.pick(scenes))
      stage.after(14_000, () => {
        for (const { holder } of scenes)
          if (holder !== killed) holder.assertHolds('after the fault', 'lost-lock')
      })
    })
  })
}

/** The bounds are on the clocks of the nodes, of which one may slew. */
export function ratesOf({ world }: Stage): readonly number[] {
  return [1, ...world.options.nodes.map(({ clockRate }) => clockRate)]
}

function beginOutage(stage: Stage, lengthMs: Millis): Millis {
  const forMs = lengthMs / Math.max(...ratesOf(stage))
  stage.world.faultLog.add({ kind: 'outage' }, forMs)
  return forMs
}

function pause(stage: Stage, { holder: { client } }: Scene, lengthMs = 6_000): void {
  const forMs = beginOutage(stage, lengthMs)
  client[stage.random.pick(['hang', 'suspend', 'block'] as const)](forMs)
  stage.world.pausePrograms?.(forMs)
}

/** A client of another node asks for these names at once. */
function expectGrants(stage: Stage, { node }: Scene, stem: string, withinMs: Millis): void {
  const [other = node] = stage.others(node)
  const rival = new Holder(stage, other, stem)
  rival.nodes = stage.world.nodes
  // A program may be killed or close at any time, and delay the recovery.
  if (stage.world.pausePrograms !== undefined) return
  stage.after(withinMs / Math.min(...ratesOf(stage)), () =>
    rival.assertHolds(`after ${withinMs} ms`, 'slow-recovery'),
  )
}

function killOrFreeze(stage: Stage, { node }: Scene): void {
  if (stage.random.chance(1, 2)) node.crash()
  else node.pause()
  stage.atEnd(() => node.resume({ tick: 'before' }))
}

/** Each node leaves as soon as the one before it is back. */
export function restartInTurn(stage: Stage, [node, ...rest]: readonly WorldNode[]): void {
  if (node === undefined) return
  const { starts } = node
  node.give({ kind: 'leave' })
  stage.when(
    () => node.starts > starts && missingView(stage.world, stage.others()) === undefined,
    () => restartInTurn(stage, rest),
  )
}

/**
 * The connection of an idle session goes silent, so its attach asks for no extension. Its program then makes a call,
 * before or after the `confirm`. Once it has a lock, its next node is cut off, and soon the program hangs.
 */
const callInFailover = withDefaultTiming('call-in-failover', 7, SEVERAL, (stage) => {
  const { world, random } = stage
  const first = random.pick(world.nodes)
  const next = random.pick(stage.others(first))
  const holder = new Holder(stage, first, 'before', { hasThread: random.chance(1, 3) })
  const { client } = holder
  const cutOff = (): void => {
    stage.isolate(next)
    cutFromStore(stage, [next])
    stage.after(random.pick([600, 1_200]), () => client.hang(12_000))
  }
  const call = (): void => {
    if (client.connected) holder.lock('after')
    stage.when(() => [...client.locks.values()].some(({ granted }) => granted), cutOff)
  }
  stage.after(1_000, () => holder.unlock())
  stage.after(3_500 + random.below(2_000), () => {
    const { sessions } = world.counts
    holder.nodes = [next]
    client.cutSilently()
    stage.when(
      () => world.counts.sessions > sessions,
      () => stage.after(drawWithin(random, 3 * world.options.clientLatencyMs), call),
    )
  })
})

/** The `close` of a holder finds its node dead. It goes to another node, so no recovery waits for that session (T3). */
export const closeAtADeadNode: Schedule = withDefaultTiming(
  'close-at-a-dead-node',
  3,
  SEVERAL,
  (stage) => {
    const node = stage.random.pick(stage.others())
    const holder = new Holder(stage, node, 'x', { deliversClose: true })
    stage.after(2_000, () => {
      holder.nodes = stage.others(node)
      node.crash()
      holder.client.close()
      expectGrants(stage, { node, holder }, 'x', 5_000)
    })
  },
)

export const timeoutBounds: readonly Schedule[] = [
  bounded('holder-paused', ALL, pause),
  bounded('holder-cut-off', ALL, (stage) => {
    stage.world.clientsCutUntil = stage.world.simulation.now + beginOutage(stage, 6_000)
  }),
  bounded('network-down', ALL, (stage) => {
    const { world } = stage
    const forMs = beginOutage(stage, 5_000)
    world.clientsCutUntil = world.simulation.now + forMs
    stage.install(() => (world.simulation.now < world.clientsCutUntil ? 'drop' : 'pass'))
    stage.after(forMs, cutFromStore(stage, world.nodes))
    stage.after(forMs, () => world.reconnectPeers())
  }),
  bounded('node-fails-and-clients-run', SEVERAL, (stage, scene) => {
    killOrFreeze(stage, scene)
    expectGrants(stage, scene, 'new', 4_000)
  }),
  bounded('holder-killed', ALL, (stage, scene) => {
    scene.holder.client.crash(stage.random.pick([0, undefined]))
    expectGrants(stage, scene, scene.node.name, 10_500)
    return scene.holder
  }),
  bounded('node-dies-with-holder', SEVERAL, (stage, scene) => {
    killOrFreeze(stage, scene)
    scene.holder.client.crash(undefined)
    expectGrants(stage, scene, scene.node.name, 12_000)
    return scene.holder
  }),
  bounded('node-dies-in-pause', SEVERAL, (stage, scene) => {
    // After the pause the client still has to notice that its node is silent.
    pause(stage, scene, 5_000)
    scene.node.crash()
  }),
  bounded('restarts-in-pause', SEVERAL, (stage, scene) => {
    pause(stage, scene)
    restartInTurn(stage, [scene.node, ...stage.others(scene.node)])
  }),
  callInFailover,
]
