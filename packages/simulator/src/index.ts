/**
 * Deterministic simulation: runs any state machine ({@link Machine}) in one thread, from one seed, in a world
 * with virtual time, a network, disks, clocks, pauses and crashes.
 *
 * A {@link Program} defines how to create a state machine and what its outputs mean: a packet, a disk write
 * or an exit. An {@link Observer} checks the run. The simulator does not measure performance. It has no
 * threads, so even simultaneous actions are totally ordered.
 */
export { drawExponential, drawLatency, drawWithin } from './latency.ts'
export type { Observer } from './observer.ts'
export type { Program } from './program.ts'
export { bridge, cutBetween, cutOneWay, isolate, ring } from './rule.ts'
export { createSimClock } from './sim-clock.ts'
export { defaultDisk } from './sim-disk.ts'
export { defaultPath } from './sim-network.ts'
export type { Simulation } from './simulation.ts'
export { createSimulation } from './simulation.ts'
