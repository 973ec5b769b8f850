/**
 * Runs any {@link Machine} in a simulated world, in one thread and from one seed. The world has virtual time, a
 * network, disks, clocks, pauses and crashes.
 *
 * A {@link Program} says how to create a machine and what its outputs mean: a packet, a write or the end. An
 * {@link Observer} judges the run. The simulator does not measure speed. It has no threads, so the actions of
 * two machines at one instant have an order.
 */
export type { DiskCounts, NetworkCounts } from './deprecated.ts'
export type { Latency } from './latency.ts'
export { drawExponential, drawLatency, drawWithin } from './latency.ts'
export type { Observer } from './observer.ts'
export type { Effect, NodeStart, Program, Sender } from './program.ts'
export type { Flight, Rule, Verdict } from './rule.ts'
export { bridge, cutBetween, cutOneWay, isolate, ring } from './rule.ts'
export type { SimClock } from './sim-clock.ts'
export { createSimClock } from './sim-clock.ts'
export type { DiskBehaviour, SimDisk } from './sim-disk.ts'
export { defaultDisk } from './sim-disk.ts'
export type { Path, SimNetwork } from './sim-network.ts'
export { defaultPath } from './sim-network.ts'
export type { NodeState, ResumeOptions, SimNode } from './sim-node.ts'
export type { NodeOptions, Simulation, SimulationOptions } from './simulation.ts'
export { createSimulation } from './simulation.ts'
export type { Trace, TraceEntry } from './trace.ts'
