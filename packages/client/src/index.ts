/**
 * Locks for applications. A `Cluster` is a program's access to the cluster, a `Lockspace` is a set of names,
 * and a `Lock` is a granted lock. An embedded node and a connection to a remote one give the same objects.
 *
 *     await using cluster = await connect('ws://127.0.0.1:7400')
 *     const orders = cluster.lockspace('orders')
 *     await orders.request('order/42', (lock) => bill(lock.token, lock.signal))
 *
 * The nodes grant the locks. The client makes sure that a program hears of a lost lock in time. `signal`,
 * `held` and `assertHeld` tell before the cluster can grant the lock again, even after this process stood
 * still.
 */

export type {
  ClientLimits,
  EndReason,
  LockEnd,
  LockMode,
  LockName,
  LockRange,
  LockReport,
  NodeStatus,
  Outcome,
  Program,
  RefusalCode,
  ResourceName,
  SessionEnd,
  SessionPort,
  SessionPortEvents,
  SessionReport,
  SpaceAttributes,
  ValueBlock,
} from '@holdfast/session'
export { CLIENT_LIMITS, nameOfBytes, nameOfText, textOfName } from '@holdfast/session'
export { readAddresses } from './addresses.ts'
export type { BackUpOptions } from './back-up.ts'
export type { Cluster } from './cluster.ts'
export { createCluster } from './cluster.ts'
export type { ClusterOptions, LeavingNode } from './cluster-options.ts'
export { connect } from './connect.ts'
export type { ConnectOptions } from './connect-options.ts'
export type { ValueCopy } from './deprecated.ts'
export { createPortOpener } from './dial.ts'
export type { ConnectAttempt, LockSubject } from './errors.ts'
export {
  CallRefusedError,
  ConnectError,
  LockCancelledError,
  LockDeadlockError,
  LockDeniedError,
  LockHasChildrenError,
  LockInDoubtError,
  LockLostError,
  LockQuotaError,
  LockRefusedError,
  LockspaceLeftError,
  LockTimeoutError,
  LockUnlockedError,
  OrphanNotFoundError,
  SessionClosedError,
  ValueFormatError,
} from './errors.ts'
export type { OtherNodes } from './follow.ts'
export type { Lock } from './lock.ts'
export type { Completion, LockHandle } from './lock-handle.ts'
export type { LockQuery, LockQueryFilter } from './lock-list.ts'
export type { LockBody, Lockspace, PurgeOptions } from './lockspace.ts'
export type { Name, RangeLike, ResourceAddress } from './name.ts'
export type {
  LeaveOptions,
  OpenLockspace,
  OpenLockspaceOptions,
  RecoveryNews,
} from './open-lockspace.ts'
export type {
  CancelFlags,
  ConvertFlags,
  ConvertOptions,
  UnlockFlags,
  UnlockOptions,
} from './options.ts'
export type {
  NumberlessCall,
  RawEvent,
  RawSession,
  RawSessionOptions,
} from './raw-session.ts'
export { openRawSession } from './raw-session.ts'
export type {
  AcquireOptions,
  AcquireOrphanOptions,
  AdoptOptions,
  EnqueueOptions,
} from './request-options.ts'
export type { SessionClock } from './session/session-driver.ts'
export type { ValueReading, ValueType } from './values.ts'
export { bytes, counter, json } from './values.ts'
