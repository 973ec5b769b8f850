/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */

export type { Latency } from './latency.ts'
export type { Effect, NodeStart, Sender } from './program.ts'
export type { Flight, Rule, Verdict } from './rule.ts'
export type { SimClock } from './sim-clock.ts'
export type { DiskBehaviour, SimDisk } from './sim-disk.ts'
export type { Path, SimNetwork } from './sim-network.ts'
export type { NodeState, ResumeOptions, SimNode } from './sim-node.ts'
export type { NodeOptions, SimulationOptions } from './simulation.ts'
export type { Trace, TraceEntry } from './trace.ts'
