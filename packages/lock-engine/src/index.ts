/** The lock tables of one node, as a pure state machine. */
export type { SearchLimits } from './deadlock/search-limits.ts'
export { createLockEngine, type LockEngineOptions } from './engine/engine.ts'
export type { EngineInput, EngineOutput, LockEngine, Portion, Rest } from './engine/lock-engine.ts'
export {
  asStale,
  isSavedSession,
  type SavedLock,
  type SavedRequest,
  type SavedSession,
  type SavedValue,
  savedLocksMax,
} from './engine/saved/saved-lock.ts'
export { isSavedValue } from './engine/saved/values.ts'
export type { Census, SpaceCensus } from './inspect/census.ts'
export type { EngineLockReport, HeldReport } from './inspect/reports.ts'
export { defaultLimits, type EngineLimits, nameBytesMax, valueBytesMax } from './model/limits.ts'
export {
  canWrite,
  isCompatible,
  isDownConversion,
  type LockMode,
  lockModes,
} from './model/lock-mode.ts'
export type { EngineCall, LockCall } from './model/messages.ts'
export type { EngineMember, EngineView } from './model/view.ts'
export { isLockMessage, type LockMessage } from './protocol/lock-messages.ts'
export { isTransferRecord, type Transfer, type TransferRecord } from './protocol/transfer.ts'
export type { MasteryTuning } from './remastering/activity.ts'
export { type LockTimes, type TimeCounts, timeBoundsMs } from './services/lock-times.ts'
export type { EngineFact, EngineMessage } from './services/services.ts'
export type { SavedSpace } from './spaces/spaces.ts'
