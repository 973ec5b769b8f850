/**
 * The calls and events between a client and a node, and the client side of a session. The session tracks
 * pending calls, held locks and its lease. It fails over from node to node, and has no clock or socket of its
 * own. The subpath `wire` encodes calls and events for a connection.
 */

export type { SessionInput, SessionOutput } from './contract/inputs-outputs.ts'
export type { PlainRequest, SessionPort, SessionPortEvents } from './contract/port.ts'
export type {
  Answer,
  AskedOfLock,
  AskedOfNode,
  CompletionEvent,
  LockListener,
  Opened,
  RecoveryEvent,
  StandInNews,
} from './contract/session-types.ts'
export type { SessionMachine, SessionMachineOptions } from './machine/machine-interface.ts'
export { createSessionMachine } from './machine/session-machine.ts'
export type { EndReason, LockEnd, SessionEnd } from './model/end-reasons.ts'
export { CLIENT_LIMITS, type ClientLimits } from './model/limits.ts'
export {
  type AwaitedSession,
  type AwaitedSessions,
  type GrantTerms,
  type LockCall,
  type LockCounts,
  type LockFilter,
  type LockMode,
  type LockName,
  type LockRange,
  type LockReport,
  type LossReason,
  lockModes,
  type MemberCounts,
  type MemberReport,
  type MissingReport,
  type NodeStatus,
  nameOfBytes,
  nameOfText,
  type Outcome,
  type OwnCall,
  type PlainCall,
  type Program,
  type RefusalCode,
  type ResourceName,
  type SessionCall,
  type SessionEvent,
  type SessionReport,
  type SpaceAttributes,
  type StoreReport,
  type Trouble,
  textOfName,
  type ValueBlock,
  type VoteCount,
  type WitnessReport,
} from './model/messages.ts'
