/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */

export { chain, iterateBounded } from './bounded-iteration.ts'
export { BusyMap } from './busy-map.ts'
export {
  type Check,
  faultIn,
  hasFields,
  hasShape,
  isBytes,
  isEach,
  isFlag,
  isListOf,
  isOneOf,
  isOpenUnion,
  isOptional,
  isRecordOf,
  isShape,
  isText,
  isToken,
  isUint,
  isUnion,
  isVariantOf,
  isWord,
  option,
  optionFaults,
  type Shape,
  type Shapes,
  secret,
  worded,
} from './checks.ts'
export { type Draft, defined } from './defined.ts'
export { visible, visibleJson } from './escape-text.ts'
export { Fifo } from './fifo.ts'
export type { LaneRules } from './inbox.ts'
export { Inbox, type InboxLimits } from './inbox.ts'
export { invariant, unreachable } from './invariant.ts'
export { nearestName } from './nearest-name.ts'
export { isIncarnation, isNodeName } from './node-id.ts'
export { checkNodeVersion } from './node-version.ts'
export { NumberMap } from './number-map.ts'
export { olderPeer } from './older-peer.ts'
export { PlainError } from './plain-error.ts'
export {
  assertNoOptions,
  knownOptions,
  type OptionNames,
  optionNames,
  optionNamesOf,
  plainOptions,
  unknownOption,
} from './plain-options.ts'
export { Queue, type Queued } from './queue.ts'
export type { Random } from './random.ts'
export { isError, isUint8Array, messageOf } from './realms.ts'
export { Schedule } from './schedule.ts'
export { ShardedMap } from './sharded-map.ts'
export type { TimerTable } from './timer-table.ts'
export {
  encodingFault,
  readList,
  readMillis,
  readPlain,
  readSwitch,
  readVariables,
  readWhole,
  readWord,
} from './user-input.ts'
