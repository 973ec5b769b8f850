/** Packet rules for injecting network faults, such as partitions. */
import type { Instant, Millis, NodeName } from '@holdfast/primitives'

/** A rule's decision about a packet. After `pass` the next rule decides. The first other verdict counts. */
export type Verdict =
  | 'pass'
  | 'drop'
  /** The packet arrives with the latency of its path, whatever the path's loss. */
  | 'deliver'
  /** A copy of the packet arrives after each of these delays. */
  | { readonly delaysMs: readonly Millis[] }

/** A packet in flight. */
export interface Flight<Packet> {
  readonly packet: Packet
  readonly from: NodeName
  readonly to: NodeName
  readonly sentAt: Instant
}

/** Decides a packet's fate before the loss and latency of its path apply. */
export type Rule<Packet> = (flight: Flight<Packet>) => Verdict

/**
 * An asymmetric partition: drops every packet from any of `from` to any of `to`. The other direction still
 * works.
 */
export function cutOneWay(from: Iterable<NodeName>, to: Iterable<NodeName>): Rule<unknown> {
  const sources = new Set(from)
  const targets = new Set(to)
  return (flight) => (sources.has(flight.from) && targets.has(flight.to) ? 'drop' : 'pass')
}

/** A partition: drops every packet between the two sides, in both directions. */
export function cutBetween(sideA: Iterable<NodeName>, sideB: Iterable<NodeName>): Rule<unknown> {
  const a = new Set(sideA)
  const b = new Set(sideB)
  return ({ from, to }) =>
    (a.has(from) && b.has(to)) || (b.has(from) && a.has(to)) ? 'drop' : 'pass'
}

/** Drops every packet from and to one node. */
export function isolate(node: NodeName): Rule<unknown> {
  return ({ from, to }) => (from === node || to === node ? 'drop' : 'pass')
}

/** A partial partition: separates two sides that both still reach one common node. */
export function bridge(
  sideA: Iterable<NodeName>,
  sideB: Iterable<NodeName>,
  through: NodeName,
): Rule<unknown> {
  const without = (side: Iterable<NodeName>): NodeName[] =>
    [...side].filter((node) => node !== through)
  return cutBetween(without(sideA), without(sideB))
}

/**
 * A ring partition: each node receives only from those within `reach` positions of it. If each neighbourhood
 * is a majority, no two nodes see the same majority.
 */
export function ring(nodes: readonly NodeName[], reach: number): Rule<unknown> {
  const positions = new Map(nodes.map((node, position) => [node, position]))
  return ({ from, to }) => {
    const a = positions.get(from)
    const b = positions.get(to)
    if (a === undefined || b === undefined) return 'pass'
    const steps = Math.abs(a - b)
    return Math.min(steps, nodes.length - steps) <= reach ? 'pass' : 'drop'
  }
}
