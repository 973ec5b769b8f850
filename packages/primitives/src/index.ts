/**
 * The basics that all Holdfast packages share: ids, instants, seeded randomness, named timers, checks of
 * values, the `Machine` contract, and the inbox of a machine. The package has no dependency, no IO and no state
 * of its own.
 */

export { BusyMap } from './busy-map.ts'
export type { Check } from './check.ts'
export {
  hasFields,
  isBytes,
  isFlag,
  isListOf,
  isOneOf,
  isOptional,
  isRecordOf,
  isText,
  isToken,
  isUint,
  isVariantOf,
} from './check.ts'
export type { Draft } from './defined.ts'
export { defined } from './defined.ts'
export type { Unchecked } from './deprecated.ts'
export { Fifo } from './fifo.ts'
export type { InboxLimits, LaneRules } from './inbox.ts'
export { Inbox } from './inbox.ts'
export type { Instant, Millis } from './instant.ts'
export { earliestOf } from './instant.ts'
export { InvariantViolation, invariant, unreachable } from './invariant.ts'
export type { Machine } from './machine.ts'
export { nearestName } from './nearest-name.ts'
export type { Epoch, Incarnation, NodeId, NodeName } from './node-id.ts'
export { isIncarnation, isNodeName } from './node-id.ts'
export { checkNodeVersion } from './node-version.ts'
export { NumberMap } from './number-map.ts'
export { option } from './option-checks.ts'
export type { Queued } from './queue.ts'
export { Queue } from './queue.ts'
export type { Random } from './random.ts'
export { createRandom, fnv1a } from './random.ts'
export { isSameSecret } from './same-secret.ts'
export { Schedule } from './schedule.ts'
export type { Shape, Shapes } from './shape.ts'
export { hasShape, isEach, isOpenUnion, isShape, isUnion, isWord, secret, worded } from './shape.ts'
export { faultIn, optionFaults } from './shape-fault.ts'
export type { TimerTable } from './timer-table.ts'
export { createTimerTable } from './timer-table.ts'
export {
  encodingFault,
  encodingOf,
  readList,
  readMillis,
  readPlain,
  readSwitch,
  readVariables,
  readWhole,
  readWord,
} from './typed.ts'
