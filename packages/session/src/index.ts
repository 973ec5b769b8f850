/**
 * The calls and events between a client and a node, and the client side of a session. The session tracks
 * pending calls, held locks and its lease. It fails over from node to node, and has no clock or socket of its
 * own. The subpath `wire` encodes calls and events for a connection.
 */

export type { BackupState, FormerSession, Trusted } from './contract/deprecated-members.ts'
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
// Only for programs of earlier releases.
export {
  /** @deprecated Internal to Holdfast. */ type AnswerKinds,
  /** @deprecated Internal to Holdfast. */ type AnswerTo,
  /** @deprecated Internal to Holdfast. */ callFault,
  /** @deprecated Internal to Holdfast. */ clientLimits,
  /** @deprecated Internal to Holdfast. */ createLastingSession,
  /** @deprecated Internal to Holdfast. */ isClientLimits,
  /** @deprecated Internal to Holdfast. */ isForStandIn,
  /** @deprecated Internal to Holdfast. */ KeptUses,
  /** @deprecated Internal to Holdfast. */ type LastingInput,
  /** @deprecated Internal to Holdfast. */ type LastingOutput,
  /** @deprecated Internal to Holdfast. */ type LastingSession,
  /** @deprecated Internal to Holdfast. */ offerIn,
  /** @deprecated Internal to Holdfast. */ REVOKED_MAX,
  /** @deprecated Internal to Holdfast. */ refusalOf,
  /** @deprecated Internal to Holdfast. */ STAND_IN_CALL,
  /** @deprecated Internal to Holdfast. */ StandIn,
  /** @deprecated Internal to Holdfast. */ type StandInLimits,
  /** @deprecated Internal to Holdfast. */ textOfOffer as ticketOf,
  /** @deprecated Internal to Holdfast. */ visible,
  /** @deprecated Internal to Holdfast. */ wordsOfProgram,
} from './internal.ts'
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
