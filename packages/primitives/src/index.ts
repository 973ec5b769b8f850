/**
 * The basics that all Holdfast packages share: ids, instants, seeded randomness, named timers, validators,
 * the `Machine` contract for state machines, and their inbox. The package has no I/O and no
 * state of its own.
 */
export { earliestOf, type Instant, type Millis } from './instant.ts'
export { InvariantViolation } from './invariant.ts'
export type { Machine } from './machine.ts'
export type { Epoch, Incarnation, NodeId, NodeName } from './node-id.ts'
export { createRandom, fnv1a } from './random.ts'
export { createTimerTable } from './timer-table.ts'
