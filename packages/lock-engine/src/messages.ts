/** The calls and events of the engine, without the engine. */
export type {
  EngineCall,
  GrantTerms,
  LockCall,
  LockFilter,
  LockRange,
  ResourceName,
} from './model/calls.ts'
export type {
  EngineEvent,
  LockCounts,
  LockDetails,
  LockName,
  LockReport,
  Noted,
  Outcome,
  RefusalCode,
  ValueBlock,
} from './model/events.ts'
export { type LockMode, lockModes } from './model/lock-mode.ts'
export { nameOfBytes, nameOfText, textOfName } from './model/names.ts'
export type { LedgerEntry, LedgerPlace } from './model/route.ts'
export type { SpaceAttributes } from './model/space-attributes.ts'
export type { TaskWait } from './model/task-wait.ts'
