/** The lock tables of one node, as a pure machine. */

export type { Census } from './census.ts'
export type { SearchLimits } from './deadlock/search-limits.ts'
export type { LockEngineOptions } from './engine.ts'
export { createLockEngine } from './engine.ts'
export { counterMax } from './fencing-tokens.ts'
export { flagsMax } from './flags.ts'
export type { EngineLimits } from './limits.ts'
export { defaultLimits, nameBytesMax, valueBytesMax } from './limits.ts'
export type {
  EngineInput,
  EngineOutput,
  LockEngine,
  Portion,
  Rest,
} from './lock-engine.ts'
export type { LockMessage } from './lock-messages.ts'
export { isLockMessage } from './lock-messages.ts'
export type { LockMode } from './lock-mode.ts'
export { canWrite, isCompatible, isDownConversion, lockModes } from './lock-mode.ts'
export type { LockTimes, TimeCounts } from './lock-times.ts'
export { timeBoundsMs } from './lock-times.ts'
export type { EngineCall, LockCall } from './messages.ts'
export type { MasteryTuning } from './remastering/activity.ts'
export type { EngineLockReport, HeldReport } from './reports.ts'
export { isKey, keyLengthMax, showKey } from './resource-key.ts'
export type { SavedLock, SavedRequest, SavedSession, SavedSpace } from './saved/saved-lock.ts'
export { asStale, isSavedSession, savedLocksMax } from './saved/saved-lock.ts'
export type { EngineFact, EngineMessage } from './services.ts'
export type { Transfer, TransferRecord } from './takeover/transfer.ts'
export { isTransferRecord } from './takeover/transfer.ts'
export type { ValueMove } from './value-block.ts'
export { valueMove } from './value-block.ts'
export type { EngineMember, EngineView } from './view.ts'
