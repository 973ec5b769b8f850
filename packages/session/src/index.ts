/**
 * The calls and events between a client and a node, and the session as its program sees it. The session knows
 * which calls wait, which locks are held, and until when the program may trust them. It moves from node
 * to node, and has no clock or socket of its own. The subpath `wire` has the form of calls and events on a connection.
 */
export { callFault } from './checks/check-call.ts'
export type { EndReason, LockEnd, SessionEnd } from './model/ends.ts'
export type { ClientLimits } from './model/limits.ts'
export { CLIENT_LIMITS, clientLimits, isClientLimits, REVOKED_MAX } from './model/limits.ts'
export type { BackupState, FormerSession, Trusted } from './contract/deprecated-members.ts'
export type { SessionInput, SessionOutput } from './contract/inputs-outputs.ts'
export { KeptUses } from './machine/kept-uses.ts'
export type { SessionMachine, SessionMachineOptions } from './machine/machine-face.ts'
export { createSessionMachine } from './machine/session-machine.ts'
export type {
  Answer,
  AnswerKinds,
  AnswerTo,
  AskedOfLock,
  AskedOfNode,
  CompletionEvent,
  LockListener,
  Opened,
  RecoveryEvent,
  StandInNews,
} from './contract/session-words.ts'
export { isForStandIn, STAND_IN_CALL, StandIn, type StandInLimits } from './machine/stand-in.ts'
export type {
  GrantTerms,
  LockCall,
  LockCounts,
  LockFilter,
  LockMode,
  LockName,
  LockRange,
  LockReport,
  LossReason,
  MemberCounts,
  MemberReport,
  MissingReport,
  NodeStatus,
  Outcome,
  OwnCall,
  PlainCall,
  Program,
  RefusalCode,
  ResourceName,
  SessionCall,
  SessionEvent,
  SessionReport,
  SpaceAttributes,
  StoreReport,
  Trouble,
  ValueBlock,
  VoteCount,
  WitnessReport,
} from './model/messages.ts'
export { lockModes, nameOfBytes, nameOfText, refusalOf, textOfName } from './model/messages.ts'
export type { PlainRequest, SessionPort, SessionPortEvents } from './contract/port.ts'
export { visible, wordsOfProgram } from './model/program-words.ts'
export { createLastingSession } from './route/lasting-session.ts'
export type { LastingInput, LastingOutput, LastingSession } from './route/words.ts'
export { offerIn, ticketOf } from './model/ticket.ts'
