/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */

export { callFault } from './checks/check-call.ts'
export { slackUntil } from './connection/session-lease.ts'
export type { ConnectionInput, ConnectionOutput } from './connection/types.ts'
export { KEEPALIVE_CALL } from './connection/types.ts'
export type { PlainRequest, SessionPort, SessionPortEvents } from './contract/port.ts'
export type {
  Answer,
  AnswerKinds,
  AnswerTo,
  AskedOfLock,
  AskedOfNode,
  CompletionEvent,
  LeaseNews,
  LockListener,
  Opened,
  RecoveryEvent,
} from './contract/session-types.ts'
export {
  type KeepaliveInput,
  type KeepaliveOutput,
  KeepaliveSession,
} from './failover/keepalive-session.ts'
export type { RouteState, SharedMemory } from './failover/shared-session.ts'
export { VERSION as WIRE_VERSION } from './frames/wire-version.ts'
export { toEnd } from './ledger/completions.ts'
export type { Lane, Noted, Pending } from './ledger/lanes.ts'
export {
  type MirrorLog,
  MirrorReader,
  type MirrorRecord,
} from './ledger/mirror.ts'
export type { MirroredLock } from './ledger/session-lock.ts'
export { KeptUses } from './machine/kept-uses.ts'
export type {
  RoutedInput,
  RoutedOptions,
  RoutedOutput,
  SessionMachine,
  SessionMachineOptions,
} from './machine/machine-interface.ts'
export { createRoutedSession, type RoutedSession } from './machine/session-machine.ts'
export { describeAwaited, visible, wordsOfProgram } from './model/describe.ts'
export type { EndReason, LockEnd, SessionEnd } from './model/end-reasons.ts'
export type { ClientLimits } from './model/limits.ts'
export {
  clientLimits,
  isClientLimits,
  LONG_BLOCK_MS,
  REVOKED_MAX,
  TIMEOUT_MS_MAX,
} from './model/limits.ts'
export type {
  AwaitedSession,
  AwaitedSessions,
  GrantTerms,
  Impairment,
  LinkTarget,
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
  SessionReport,
  SpaceAttributes,
  StoreReport,
  Trouble,
  ValueBlock,
  VoteCount,
  WitnessReport,
} from './model/messages.ts'
export { refusalOf } from './model/messages.ts'
export {
  ADMIN_PREFIX,
  isAdminHandshake,
  MEMBER_PROGRAM,
  offerIn,
  textOfOffer,
} from './model/offer.ts'
export { ProgramMachine, type ProgramOutput } from './program/program-machine.ts'
