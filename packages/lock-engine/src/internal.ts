/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */

export type { SearchLimits } from './deadlock/search-limits.ts'
export type { Portion, Rest } from './engine/lock-engine.ts'
export type {
  SavedLock,
  SavedRequest,
  SavedSession,
  SavedValue,
} from './engine/saved/saved-lock.ts'
export { claimOfSaved } from './engine/saved/saved-lock.ts'
export type { Census, SpaceCensus } from './inspect/census.ts'
export type { LockSummary } from './inspect/lock-summary.ts'
export type { EngineLockReport, HeldReport } from './inspect/reports.ts'
export { IntervalTree } from './master/interval-tree.ts'
export type { GrantTerms, LockFilter, LockRange, ResourceName } from './model/calls.ts'
export {
  type Claim,
  commonMode,
  forgetsWhatItBlocks,
  givesUp,
  isDown,
  waitingTerms,
} from './model/conversion.ts'
export type {
  LockCounts,
  LockDetails,
  LockName,
  LockReport,
  Noted,
  Outcome,
  RefusalCode,
  ValueBlock,
} from './model/events.ts'
export { refusalOf } from './model/events.ts'
export { counterMax, usesFrom } from './model/fencing-tokens.ts'
export { flagsMax } from './model/flags.ts'
export { leaveError } from './model/leave-error.ts'
export type { EngineLimits } from './model/limits.ts'
export { reservedSession } from './model/lock-id.ts'
export type { LockMode } from './model/lock-mode.ts'
export { canWrite, isCompatible, lockModes } from './model/lock-mode.ts'
export type { EngineCall, LockCall } from './model/messages.ts'
export { textOfUtf8, utf8Of } from './model/names.ts'
export { orphanNotReady } from './model/orphan-not-ready.ts'
export { permitLabel, permitRange, permitsMax, permitTurn } from './model/permits.ts'
export { isPlainCall, isPlainLabel, isPlainTimeout } from './model/plain-calls.ts'
export { endOf, isSame as isSameRange, overlaps, startOf } from './model/range.ts'
export { isStandby, recipeLabels } from './model/recipe-labels.ts'
export { candidatesOf, directoryNode } from './model/rendezvous.ts'
export type { LockBacking } from './model/reservation.ts'
export {
  endedByClient,
  type HandOverParams,
  handOverMsMax,
  isHandOverParams,
  reservationPrefix,
} from './model/reservation.ts'
export {
  hashOfRoot,
  hasInName,
  isKey,
  keyLengthMax,
  keyOf,
  keyOfPath,
  showKey,
} from './model/resource-key.ts'
export type { LedgerEntry, LedgerPlace } from './model/route.ts'
export type { SpaceAttributes } from './model/space-attributes.ts'
export { type TaskWait, taskLimits } from './model/task-wait.ts'
export { type ValueMove, valueMove } from './model/value-block.ts'
export type { EngineMember } from './model/view.ts'
export { type Conversion, whileConverting } from './model/while-converting.ts'
export type { LockMessage } from './protocol/lock-messages.ts'
export { needsResource, parseClaim } from './protocol/reserved-claim.ts'
export type { Transfer, TransferRecord } from './protocol/transfer.ts'
export type { MasteryTuning } from './remastering/activity.ts'
export type { LockTimes, TimeCounts } from './services/lock-times.ts'
export type { EngineFact, EngineMessage } from './services/services.ts'
export type { SavedSpace } from './spaces/spaces.ts'
