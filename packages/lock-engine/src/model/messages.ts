/**
 * The calls of a session and their events, without the engine. The package `session` has the other messages
 * between a client and a node.
 */
export type {
  EngineCall,
  GrantTerms,
  HypotheticalRequest,
  LockCall,
  LockFilter,
  LockRange,
  ResourceName,
} from './calls.ts'
export type {
  EngineEvent,
  LockCounts,
  LockDetails,
  LockName,
  LockReport,
  Outcome,
  RefusalCode,
  ValueBlock,
} from './events.ts'
export { refusalOf } from './events.ts'
export type { LockMode } from './lock-mode.ts'
export { nameOfBytes, nameOfText, textOfName } from './names.ts'
export type { SpaceAttributes } from './space-attributes.ts'
