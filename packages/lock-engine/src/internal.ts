/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */
export type { LockSummary } from './inspect/lock-summary.ts'
export {
  type Claim,
  commonMode,
  forgetsWhatItBlocks,
  givesUp,
  isDown,
  waitingTerms,
} from './model/conversion.ts'
export { refusalOf } from './model/events.ts'
export { counterMax, usesFrom } from './model/fencing-tokens.ts'
export { flagsMax } from './model/flags.ts'
export { type HandOverParams, handOverMsMax, isHandOverParams } from './model/hand-over.ts'
export { leaveError } from './model/leave-error.ts'
export { reservedSession } from './model/lock-id.ts'
export { canWrite, isCompatible, lockModes } from './model/lock-mode.ts'
export { textOfUtf8, utf8Of } from './model/names.ts'
export { orphanNotReady } from './model/orphan-not-ready.ts'
export { permitLabel, permitRange, permitsMax, permitTurn } from './model/permits.ts'
export { isPlainCall, isPlainLabel, isPlainTimeout } from './model/plain-calls.ts'
export { endOf, isSame as isSameRange, overlaps, startOf } from './model/range.ts'
export { isStandby, recipeLabels } from './model/recipe-labels.ts'
export { candidatesOf, directoryNode } from './model/rendezvous.ts'
export { endedByClient, reservationPrefix } from './model/reservation.ts'
export { hasInName, isKey, keyLengthMax, keyOf, keyOfPath, showKey } from './model/resource-key.ts'
export { type TaskWait, taskLimits } from './model/task-wait.ts'
export { type ValueMove, valueMove } from './model/value-block.ts'
export { type Conversion, whileConverting } from './model/while-converting.ts'
export { iterateBounded } from './services/bounded-iteration.ts'
