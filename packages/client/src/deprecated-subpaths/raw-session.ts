/** The subpath `raw-session`, only for programs of earlier releases. */
export type {
  /** @deprecated Use `@holdfast/session`. */ GrantTerms,
  /** @deprecated Use `@holdfast/session`. */ LockFilter,
  /** @deprecated Use `@holdfast/session`. */ LockMode,
  /** @deprecated Use `@holdfast/session`. */ LockName,
  /** @deprecated Use `@holdfast/session`. */ LockRange,
  /** @deprecated Use `@holdfast/session`. */ LockReport,
  /** @deprecated Use `@holdfast/session`. */ NodeStatus,
  /** @deprecated Use `@holdfast/session`. */ Outcome,
  /** @deprecated Use `@holdfast/session`. */ ResourceName,
  /** @deprecated Use `@holdfast/session`. */ SessionCall,
  /** @deprecated Use `@holdfast/session`. */ SessionEnd,
  /** @deprecated Use `@holdfast/session`. */ SessionEvent,
  /** @deprecated Use `@holdfast/session`. */ SpaceAttributes,
} from '@holdfast/session'
export type {
  /** @deprecated Use `@holdfast/client`. */ ValueCopy,
} from '../base/deprecated.ts'
export {
  /** @deprecated Use `@holdfast/client`. */ createPortOpener,
} from '../connection/dial.ts'
export {
  /** @deprecated Use `@holdfast/client`. */ type NumberlessCall,
  /** @deprecated Use `@holdfast/client`. */ openRawSession,
  /** @deprecated Use `@holdfast/client`. */ type RawCall,
  /** @deprecated Use `@holdfast/client`. */ type RawEvent,
  /** @deprecated Use `@holdfast/client`. */ type RawSession,
  /** @deprecated Use `@holdfast/client`. */ type RawSessionOptions,
} from '../session/raw-session.ts'
