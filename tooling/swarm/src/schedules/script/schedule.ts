import { ORDERED_PROMISE_MAX } from '@holdfast/membership'
import type { Millis, NodeName } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import type { NodeSetup, SwarmOptions } from '../../world/options.ts'
import type { World } from '../../world/world.ts'

/** A hand-written script of faults that tests one rule of the protocol. Its details are randomized. */
export interface Schedule {
  readonly name: string
  /** True when the faults in the options happen, too. */
  readonly hasDrawnFaults?: true
  /** True when the script works with any grace period. Scripts with random faults do, too. */
  readonly takesGrace?: true
  /** Changes the options of a world to fit the script. */
  prepare(options: SwarmOptions): SwarmOptions
  /** Plays the script again and again until the faults end. Returns a function that ends it earlier. */
  run(world: World, random: Random): () => void
}

/** Plays a script in which nothing fails. */
export function runWithoutFaults(world: World): () => void {
  world.counts.rounds += 1
  return () => undefined
}

/** Returns options with a healthy network, healthy disks, one datagram per packet, and these nodes. */
export function staged(options: SwarmOptions, nodes: readonly StagedNode[]): SwarmOptions {
  const { heartbeatMs } = options.timing
  return {
    ...options,
    nodes: nodes.map((node, index) => stage(node, options.nodes[index])),
    genesis: nodes
      .filter(({ late, votes }) => late !== true && votes > 0)
      .map(({ name, votes }) => ({ node: name, votes })),
    tieBreaker: undefined,
    path: {
      latency: { kind: 'uniform', minMs: heartbeatMs / 200, maxMs: heartbeatMs / 50 },
      lossPerMille: 0,
      repeatPerMille: 0,
      ordered: false,
    },
    disk: { latency: { kind: 'constant', ms: 0.5 }, failurePerMille: 0 },
    timerLateMs: 0.1,
    codec: false,
    split: true,
    faultMs: Math.max(options.faultMs, 9 * options.timing.promiseMs),
  }
}

/**
 * The cluster begins with a grace period, as one of 0.5.0 may, and converts it into a session timeout.
 * `sessionLeaseMs` caps each lease grant to a session, so it grows, too.
 */
export function withGrace(options: SwarmOptions, graceMs: Millis): SwarmOptions {
  const { timing, nodeLimits, boundMs } = options
  if (graceMs === 0) return options
  return {
    ...options,
    timing: { ...timing, graceMs },
    nodeLimits: { ...nodeLimits, sessionLeaseMs: nodeLimits.sessionLeaseMs + graceMs },
    boundMs: boundMs + 3 * graceMs,
  }
}

/** The timeout is given in lease durations. As in production, `sessionLeaseMs` does not cap it. */
export function withTimeout(options: SwarmOptions, inLeases: number = 10 / 3): SwarmOptions {
  const { timing, nodeLimits, boundMs } = options
  const timeoutMs = Math.min(ORDERED_PROMISE_MAX, Math.round(inLeases * timing.promiseMs))
  return {
    ...options,
    timeoutMs,
    timing: { ...timing, sessionTimeoutMs: timeoutMs },
    nodeLimits: { ...nodeLimits, sessionLeaseMs: Math.max(nodeLimits.sessionLeaseMs, timeoutMs) },
    boundMs: boundMs + 2 * timeoutMs,
    // A bootstrap on a store waits for the sessions of any earlier cluster.
    warmUpMs: options.warmUpMs + (options.store ? timeoutMs - timing.promiseMs : 0),
  }
}

export interface StagedNode {
  readonly name: NodeName
  readonly votes: number
  readonly witness?: boolean
  /** The node joins later, and is not among the initial voters. */
  readonly late?: boolean
}

function stage(node: StagedNode, drawn: NodeSetup | undefined): NodeSetup {
  return {
    name: node.name,
    votes: node.votes,
    witness: node.witness ?? false,
    clockRate: drawn?.clockRate ?? 1,
    clockOffsetMs: drawn?.clockOffsetMs ?? 0,
    startsAtMs: node.late === true ? Number.POSITIVE_INFINITY : 0,
  }
}

/** Returns this many voters, each with one vote. */
export function voters(count: number): readonly StagedNode[] {
  return Array.from({ length: count }, (_, index) => ({ name: `n${index + 1}`, votes: 1 }))
}
