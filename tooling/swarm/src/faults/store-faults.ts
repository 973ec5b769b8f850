/** Faults of the store and of the network paths to it. All of them stay within the store's contract. */
import { deathOf, type ProcessId } from '@holdfast/membership/internal'
import { announceExit } from '@holdfast/node/internal/exit'
import type { Millis, NodeName } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { cutBetween, drawWithin } from '@holdfast/simulator'
import type { storeFaultNames } from '../base/fault-names.ts'
import type { WorldNode } from '../base/world-node.ts'
import type { World } from '../world/world.ts'
import type { Fault } from './fault.ts'

function everybody(world: World): readonly NodeName[] {
  return world.nodes.map(({ name }) => name)
}

function some(world: World, random: Random): readonly NodeName[] {
  const thirds = random.pick([1, 2])
  return everybody(world).filter(() => random.chance(thirds, 3))
}

/** From a fraction of the request timeout to several outage times. */
function drawSpan({ options }: World, random: Random): Millis {
  return (options.store?.aloneMs ?? 0) * random.pick([0.1, 0.3, 1, 4])
}

/** An `exit` event: only the peers or only the store may learn of it. By default all embedded programs end, too. */
export function exitProcess(
  world: World,
  node: WorldNode,
  tells: 'peers' | 'store' = 'peers',
  dispatcher = { closeEmbedded: (): boolean => true },
): void {
  const { name, incarnation, machine } = node
  if (incarnation === undefined || machine === undefined) return
  const { register } = world.registers.of(node)
  const from = { node: name, incarnation }
  for (const output of announceExit({ machine, dispatcher, register }, node.localNow())) {
    if (tells === 'store') continue
    const packet = { datagrams: output.packet.datagrams }
    const peer = world.simulation.node(output.to.node)
    world.simulation.after(1, () => peer.give({ kind: 'packet', from, packet }))
  }
  if (tells === 'store')
    world.store.exchange(
      world.store.addressOf(name),
      [{ event: deathOf(from), ageMs: 0 }],
      world.store.record,
    )
  // Exit handlers may run for any time, so a node that has not stopped goes on.
  if (machine.stopped) node.crash()
}

/** Kills the nodes without a trace, and returns what an operator may then declare dead. */
export function killAll(nodes: readonly WorldNode[]): readonly ProcessId[] {
  const dead = nodes.flatMap(({ name, incarnation }) =>
    incarnation === undefined ? [] : [{ node: name, incarnation }],
  )
  for (const node of nodes) node.crash()
  return dead
}

export const storeFaults: Readonly<Record<(typeof storeFaultNames)[number], Fault>> = {
  'store-outage': (world, random) =>
    world.store.cut(everybody(world), random.pick(['loudly', 'silently'] as const)),
  'store-cut': (world, random) =>
    world.store.cut(some(world, random), random.pick(['loudly', 'silently'] as const)),
  'store-and-peers-cut'(world, random) {
    const group = some(world, random)
    const rest = everybody(world).filter((name) => !group.includes(name))
    const undo = [world.store.cut(group), world.simulation.network.install(cutBetween(group, rest))]
    return () => {
      for (const one of undo) one()
      world.reconnectPeers()
    }
  },
  'store-late'(world, random) {
    const spanMs = drawSpan(world, random)
    return world.store.install(() => {
      const ms = drawWithin(random, spanMs)
      return random.pick([undefined, { lateMs: ms }, { answerLateMs: ms }])
    })
  },
  'store-loses-answers': (world, random) =>
    world.store.install(() => ({ losesAnswer: random.chance(1, 2) })),
  'store-repeats'(world, random) {
    const spanMs = drawSpan(world, random)
    return world.store.install(() => ({ repeatMs: drawWithin(random, spanMs) }))
  },
  'store-reads-old'(world, random) {
    const spanMs = drawSpan(world, random)
    return world.store.install(() => ({ staleMs: drawWithin(random, spanMs) }))
  },
  // Writes that were visible and not acknowledged vanish when the standby is promoted.
  'store-fails-over'(world, random) {
    const end = world.store.loseStandby()
    return end && ((): void => end(random.chance(2, 3)))
  },
  // Acknowledged writes vanish. No node could know of a longer outage time in a lost view.
  'store-standby-lags'({ store, options }) {
    if (store.timeline === undefined || options.store?.outagesDiffer === true) return undefined
    const { record } = store
    return () => store.promote(record)
  },
  // Some or all nodes die, perhaps with the primary, and an operator says so.
  'declared-dead'(world, random) {
    const { store, options } = world
    const { record } = store
    const mayLag = store.timeline !== undefined && options.store?.outagesDiffer !== true
    const [isAll, lags] = [random.chance(1, 2), mayLag && random.chance(1, 2)]
    return () => {
      const nodes = world.nodes.filter(
        ({ state }) => state !== 'down' && (isAll || random.chance(2, 3)),
      )
      const dead = killAll(nodes)
      if (lags) store.promote(record)
      store.declareDead(dead, isAll)
      for (const node of nodes) if (!world.abandoned.has(node.name)) node.start()
    }
  },
  'process-exits'(world, random) {
    const nodes = world.nodes.filter(({ state }) => state === 'running' && random.chance(1, 2))
    for (const node of nodes) exitProcess(world, node, random.pick(['peers', 'store'] as const))
    return () => {
      for (const node of nodes) if (!world.abandoned.has(node.name)) node.start()
    }
  },
}
