/** The lock tables of one node, as a pure machine. */

export type { SearchLimits } from './deadlock/search-limits.ts'
export type { PlainCall } from './deprecated.ts'
export type { LockEngineOptions } from './engine/engine.ts'
export { createLockEngine } from './engine/engine.ts'
export type {
  EngineInput,
  EngineOutput,
  LockEngine,
  Portion,
  Rest,
} from './engine/lock-engine.ts'
export type {
  SavedLock,
  SavedRequest,
  SavedSession,
  SavedValue,
} from './engine/saved/saved-lock.ts'
export { asStale, isSavedSession, savedLocksMax } from './engine/saved/saved-lock.ts'
export { isSavedValue } from './engine/saved/values.ts'
export type { Census, SpaceCensus } from './inspect/census.ts'
export type { EngineLockReport, HeldReport } from './inspect/reports.ts'
export { counterMax } from './model/fencing-tokens.ts'
export { flagsMax } from './model/flags.ts'
export type { EngineLimits } from './model/limits.ts'
export { defaultLimits, nameBytesMax, valueBytesMax } from './model/limits.ts'
export type { LockMode } from './model/lock-mode.ts'
export { canWrite, isCompatible, isDownConversion, lockModes } from './model/lock-mode.ts'
export type { EngineCall, LockCall } from './model/messages.ts'
export { isKey, keyLengthMax, showKey } from './model/resource-key.ts'
export type { ValueMove } from './model/value-block.ts'
export { valueMove } from './model/value-block.ts'
export type { EngineMember, GivenView as EngineView } from './model/view.ts'
export type { LockMessage } from './protocol/lock-messages.ts'
export { isLockMessage } from './protocol/lock-messages.ts'
export type { Transfer, TransferRecord } from './protocol/transfer.ts'
export { isTransferRecord } from './protocol/transfer.ts'
export type { MasteryTuning } from './remastering/activity.ts'
export type { LockTimes, TimeCounts } from './services/lock-times.ts'
export { timeBoundsMs } from './services/lock-times.ts'
export type { EngineFact, EngineMessage } from './services/services.ts'
export type { SavedSpace } from './spaces/spaces.ts'
