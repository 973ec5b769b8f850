/**
 * @deprecated Use `@holdfast/client`, and `@holdfast/session` for the types of calls and events.
 * @module
 */
export type {
  GrantTerms,
  LockFilter,
  LockMode,
  LockName,
  LockRange,
  LockReport,
  NodeStatus,
  Outcome,
  ResourceName,
  SessionCall,
  SessionEnd,
  SessionEvent,
  SpaceAttributes,
} from '@holdfast/session'
export type { ValueCopy } from '../base/deprecated.ts'
export { createPortOpener } from '../connection/dial.ts'
export type {
  NumberlessCall,
  RawCall,
  RawEvent,
  RawSession,
  RawSessionOptions,
} from '../session/raw-session.ts'
export { openRawSession } from '../session/raw-session.ts'
