/**
 * The basics that all Holdfast packages share: ids, instants, seeded randomness, named timers, validators,
 * the `Machine` contract for state machines, and their inbox. The package has no dependencies, no I/O and no
 * state of its own.
 */
export type { LaneRules } from './inbox.ts'
export { earliestOf, type Instant, type Millis } from './instant.ts'
// Only for programs of earlier releases.
export {
  /** @deprecated Internal to Holdfast. */ BusyMap,
  /** @deprecated Internal to Holdfast. */ type Check,
  /** @deprecated Internal to Holdfast. */ checkNodeVersion,
  /** @deprecated Internal to Holdfast. */ type Draft,
  /** @deprecated Internal to Holdfast. */ defined,
  /** @deprecated Internal to Holdfast. */ encodingFault,
  /** @deprecated Internal to Holdfast. */ encodingOf,
  /** @deprecated Internal to Holdfast. */ Fifo,
  /** @deprecated Internal to Holdfast. */ faultIn,
  /** @deprecated Internal to Holdfast. */ hasFields,
  /** @deprecated Internal to Holdfast. */ hasShape,
  /** @deprecated Internal to Holdfast. */ Inbox,
  /** @deprecated Internal to Holdfast. */ type InboxLimits,
  /** @deprecated Internal to Holdfast. */ invariant,
  /** @deprecated Internal to Holdfast. */ isBytes,
  /** @deprecated Internal to Holdfast. */ isEach,
  /** @deprecated Internal to Holdfast. */ isFlag,
  /** @deprecated Internal to Holdfast. */ isIncarnation,
  /** @deprecated Internal to Holdfast. */ isListOf,
  /** @deprecated Internal to Holdfast. */ isNodeName,
  /** @deprecated Internal to Holdfast. */ isOneOf,
  /** @deprecated Internal to Holdfast. */ isOpenUnion,
  /** @deprecated Internal to Holdfast. */ isOptional,
  /** @deprecated Internal to Holdfast. */ isRecordOf,
  /** @deprecated Internal to Holdfast. */ isSameSecret,
  /** @deprecated Internal to Holdfast. */ isShape,
  /** @deprecated Internal to Holdfast. */ isText,
  /** @deprecated Internal to Holdfast. */ isToken,
  /** @deprecated Internal to Holdfast. */ isUint,
  /** @deprecated Internal to Holdfast. */ isUnion,
  /** @deprecated Internal to Holdfast. */ isVariantOf,
  /** @deprecated Internal to Holdfast. */ isWord,
  /** @deprecated Internal to Holdfast. */ NumberMap,
  /** @deprecated Internal to Holdfast. */ nearestName,
  /** @deprecated Internal to Holdfast. */ option,
  /** @deprecated Internal to Holdfast. */ optionFaults,
  /** @deprecated Internal to Holdfast. */ Queue,
  /** @deprecated Internal to Holdfast. */ type Queued,
  /** @deprecated Internal to Holdfast. */ readList,
  /** @deprecated Internal to Holdfast. */ readMillis,
  /** @deprecated Internal to Holdfast. */ readPlain,
  /** @deprecated Internal to Holdfast. */ readSwitch,
  /** @deprecated Internal to Holdfast. */ readVariables,
  /** @deprecated Internal to Holdfast. */ readWhole,
  /** @deprecated Internal to Holdfast. */ readWord,
  /** @deprecated Internal to Holdfast. */ Schedule,
  /** @deprecated Internal to Holdfast. */ type Shape,
  /** @deprecated Internal to Holdfast. */ type Shapes,
  /** @deprecated Internal to Holdfast. */ secret,
  /** @deprecated Internal to Holdfast. */ type Unchecked,
  /** @deprecated Internal to Holdfast. */ unreachable,
  /** @deprecated Internal to Holdfast. */ worded,
} from './internal.ts'
export { InvariantViolation } from './invariant.ts'
export type { Machine } from './machine.ts'
export type { Epoch, Incarnation, NodeId, NodeName } from './node-id.ts'
export { createRandom, fnv1a, type Random } from './random.ts'
export { createTimerTable, type TimerTable } from './timer-table.ts'
