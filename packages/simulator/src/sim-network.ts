/** A simulated network that delays, drops, duplicates and reorders packets. */
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { drawLatency, type Latency } from './latency.ts'
import type { Flight, Rule, Verdict } from './rule.ts'

/** The behaviour of one direction between two nodes, when no rule decides. */
export interface Path {
  readonly latency: Latency
  /** How many of a thousand packets are lost. */
  readonly lossPerMille: number
  /** How many of a thousand packets arrive twice, each copy with its own latency. */
  readonly repeatPerMille: number
  /** True when packets arrive in the order in which they were sent, as over one connection. */
  readonly ordered: boolean
}

/** The network between the nodes of a simulation. */
export interface SimNetwork<Packet> {
  /** Appends a rule to the existing ones. Returns a function that removes it. */
  install(rule: Rule<Packet>): () => void
  /** Sets the path of one direction. Other directions use the default path. */
  setPath(from: NodeName, to: NodeName, path: Path): void
  /** Sets the path of all directions without one of their own. */
  setDefaultPath(path: Path): void
}

export interface Router<Packet> extends SimNetwork<Packet> {
  /** The arrival times of a packet; empty when it is lost. */
  route(flight: Flight<Packet>): readonly Instant[]
}

/** A path that takes 0.2 to 1 ms, loses nothing, and may change the order. */
export const defaultPath: Path = {
  latency: { kind: 'uniform', minMs: 0.2, maxMs: 1 },
  lossPerMille: 0,
  repeatPerMille: 0,
  ordered: false,
}

export function createNetwork<Packet>(random: Random): Router<Packet> {
  const rules = new Set<{ readonly rule: Rule<Packet> }>()
  const paths = new Map<string, Path>()
  const lastArrivals = new Map<string, Instant>()
  let fallback = defaultPath

  const decide = (flight: Flight<Packet>): Verdict => {
    for (const { rule } of rules) {
      const verdict = rule(flight)
      if (verdict !== 'pass') return verdict
    }
    return 'pass'
  }
  const delaysOf = (verdict: Verdict, path: Path): readonly Millis[] => {
    if (verdict === 'drop') return []
    if (typeof verdict === 'object') return verdict.delaysMs
    if (verdict === 'pass' && random.chance(path.lossPerMille, 1_000)) return []
    const delay = drawLatency(path.latency, random)
    if (!random.chance(path.repeatPerMille, 1_000)) return [delay]
    return [delay, drawLatency(path.latency, random)]
  }
  const inOrder = (key: string, arrival: Instant): Instant => {
    const ordered = Math.max(arrival, lastArrivals.get(key) ?? arrival)
    lastArrivals.set(key, ordered)
    return ordered
  }

  return {
    install(rule) {
      const installed = { rule }
      rules.add(installed)
      return () => void rules.delete(installed)
    },
    setPath: (from, to, path) => void paths.set(`${from}>${to}`, path),
    setDefaultPath(path) {
      fallback = path
    },
    route(flight) {
      const key = `${flight.from}>${flight.to}`
      const path = paths.get(key) ?? fallback
      const arrivals = delaysOf(decide(flight), path).map((delay) => flight.sentAt + delay)
      return path.ordered ? arrivals.map((arrival) => inOrder(key, arrival)) : arrivals
    },
  }
}
