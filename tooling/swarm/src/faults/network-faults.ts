/** Faults of the network. At the end of each fault its rule is removed, and the nodes connect again. */
import type { Millis, NodeName } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import {
  bridge as bridgeRule,
  cutBetween,
  drawExponential,
  drawWithin,
  isolate as isolateRule,
  cutOneWay as oneWay,
  ring as ringRule,
} from '@holdfast/simulator'
import type { Flight, Rule } from '@holdfast/simulator/internal'
import type { Carried } from '../world/packet-path.ts'
import type { World } from '../world/world.ts'
import type { Fault } from './fault.ts'

function names(world: World): NodeName[] {
  return world.nodes.map(({ name }) => name)
}

function pickPair(world: World, random: Random): [NodeName, NodeName] | undefined {
  const [a, b] = shuffle(names(world), random)
  return a === undefined || b === undefined ? undefined : [a, b]
}

function shuffle<Item>(items: readonly Item[], random: Random): Item[] {
  const left = [...items]
  const shuffled: Item[] = []
  while (left.length > 0) shuffled.push(...left.splice(random.below(left.length), 1))
  return shuffled
}

function during(world: World, rule: Rule<Carried>): () => void {
  const remove = world.simulation.network.install(rule)
  return () => {
    remove()
    world.reconnectPeers()
  }
}

export const isolate: Fault = (world, random) =>
  during(world, isolateRule(random.pick(names(world))))

export const cutOneWay: Fault = (world, random) => {
  const from = random.pick(names(world))
  const all = names(world).filter((name) => name !== from)
  const to = random.chance(1, 2) ? all : all.filter(() => random.chance(1, 2))
  return during(world, random.chance(1, 2) ? oneWay([from], to) : oneWay(to, [from]))
}

export const cutPair: Fault = (world, random) => {
  const pair = pickPair(world, random)
  return pair === undefined ? undefined : during(world, cutBetween([pair[0]], [pair[1]]))
}

export const cutHalves: Fault = (world, random) => {
  const mixed = shuffle(names(world), random)
  const size = 1 + random.below(mixed.length)
  return during(world, cutBetween(mixed.slice(0, size), mixed.slice(size)))
}

export const bridge: Fault = (world, random) => {
  const [through, ...others] = shuffle(names(world), random)
  if (through === undefined || others.length < 2) return undefined
  const half = Math.ceil(others.length / 2)
  return during(world, bridgeRule(others.slice(0, half), others.slice(half), through))
}

export const ring: Fault = (world, random) => {
  const mixed = shuffle(names(world), random)
  return during(world, ringRule(mixed, Math.max(1, Math.floor(mixed.length / 4))))
}

/** One connection fails and recovers again and again, about as often as heartbeats are sent. */
export const flap: Fault = (world, random) => {
  const pair = pickPair(world, random)
  if (pair === undefined) return undefined
  const cut = cutBetween([pair[0]], [pair[1]])
  const periodMs = world.options.timing.heartbeatMs * random.pick([0.5, 1, 3])
  return during(world, (flight) => {
    const isCut = Math.floor(flight.sentAt / periodMs) % 2 === 0
    return isCut ? cut(flight) : 'pass'
  })
}

export const loss: Fault = (world, random) => {
  const perHundred = random.pick([5, 20, 50])
  return during(world, () => (random.chance(perHundred, 100) ? 'drop' : 'pass'))
}

export const repeats: Fault = (world, random) => {
  const spanMs = world.options.timing.heartbeatMs * random.pick([0.1, 1, 10])
  return during(world, () => {
    if (!random.chance(1, 3)) return 'pass'
    return { delaysMs: [drawWithin(random, 2), drawWithin(random, spanMs)] }
  })
}

export const slowLink: Fault = (world, random) => {
  const pair = pickPair(world, random)
  if (pair === undefined) return undefined
  const [a, b] = pair
  const meanMs = world.options.timing.heartbeatMs * random.pick([0.5, 2, 8])
  const bothWays = random.chance(1, 2)
  return during(world, ({ from, to }) => {
    const hit = (from === a && to === b) || (bothWays && from === b && to === a)
    return hit ? { delaysMs: [drawExponential(random, meanMs)] } : 'pass'
  })
}

/** A few packets come very late, when their contents are no longer true. */
export const latePackets: Fault = (world, random) => {
  const spanMs = world.options.timing.promiseMs * random.pick([1, 5])
  return during(world, () => {
    if (!random.chance(1, 20)) return 'pass'
    const late = drawWithin(random, spanMs)
    return { delaysMs: random.chance(1, 2) ? [late] : [1, late] }
  })
}

/**
 * Datagrams arrive a second time, much later. Some reach a recipient that they were not meant for: in another
 * epoch, for another ballot, or at a later incarnation.
 */
export const strayDatagrams: Fault = (world, random) => {
  const spanMs = world.options.timing.promiseMs * random.pick([0.1, 1, 5])
  return during(world, (flight) => {
    if (random.chance(3, 4)) return 'pass'
    const to = random.chance(1, 3) ? flight.to : random.pick(names(world))
    replayDatagrams(world, flight, { to, lateMs: drawWithin(random, spanMs) })
    return 'pass'
  })
}

/** Delivers a packet's datagrams again to `to` after `lateMs`, unless that node is the sender. */
export function replayDatagrams(
  { simulation }: World,
  { from, packet }: Flight<Carried>,
  { to, lateMs }: { readonly to: NodeName; readonly lateMs: Millis },
): void {
  const { incarnation } = simulation.node(from)
  if (packet.kind !== 'value' || incarnation === undefined || to === from) return
  const { datagrams } = packet.packet
  const stray = {
    kind: 'packet',
    from: { node: from, incarnation },
    packet: { datagrams },
  } as const
  simulation.after(lateMs, () => simulation.node(to).give(stray))
}

/** Packets with one kind of membership message are lost, on all connections or on those to one node. */
export const dropDatagrams: Fault = (world, random) => {
  const seen = new Set<string>()
  const target = random.chance(1, 2) ? random.pick(names(world)) : undefined
  let chosen: string | undefined
  return during(world, ({ packet, to }) => {
    if (target !== undefined && to !== target) return 'pass'
    if (packet.kind === 'frames') return random.chance(1, 2) ? 'drop' : 'pass'
    const kinds = packet.packet.datagrams.map(kindOf)
    for (const kind of kinds) seen.add(kind)
    if (seen.size > 2) chosen ??= random.pick([...seen].sort())
    return kinds.some((kind) => kind === chosen) ? 'drop' : 'pass'
  })
}

function kindOf(message: unknown): string {
  return String((message as { readonly kind?: unknown } | undefined)?.kind)
}

/** Packets with messages about locks are lost between two nodes, while membership messages arrive. */
export const dropLink: Fault = (world, random) => {
  const pair = pickPair(world, random)
  if (pair === undefined) return undefined
  const cut = cutBetween([pair[0]], [pair[1]])
  return during(world, (flight) => {
    const { packet } = flight
    return packet.kind === 'value' && packet.packet.link !== undefined ? cut(flight) : 'pass'
  })
}

/** All connections of one node break and come back. */
export const reset: Fault = (world, random) => {
  const remove = world.simulation.network.install(isolateRule(random.pick(names(world))))
  world.simulation.after(2, () => {
    remove()
    world.reconnectPeers()
  })
  return () => undefined
}
