/**
 * Locks for applications. A `Cluster` is a program's handle to the cluster, a `Lockspace` is a set of names,
 * and a `Lock` is a granted lock. An embedded node and a connection to a remote one give the same objects.
 *
 *     await using cluster = await connect('ws://127.0.0.1:7400')
 *     const orders = cluster.lockspace('orders')
 *     await orders.request('order/42', (lock) => bill(lock.token, lock.signal))
 *
 * The nodes grant the locks. The client ensures that a program learns of a lost lock in time: `signal`,
 * `held` and `assertHeld` report the loss before the cluster can grant the lock again, even after this
 * process has stalled.
 */
export { CLIENT_LIMITS, nameOfBytes, nameOfText, textOfName } from '@holdfast/session'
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
} from '@holdfast/session/internal'
export {
  CallRefusedError,
  type ConnectAttempt,
  ConnectError,
  ForbiddenError,
  LockCancelledError,
  LockDeadlockError,
  LockDeniedError,
  LockHasChildrenError,
  LockInDoubtError,
  LockLostError,
  LockQuotaError,
  LockRefusedError,
  type LockSubject,
  LockspaceLeftError,
  LockTimeoutError,
  LockUnlockedError,
  OrphanNotFoundError,
  SessionClosedError,
  ValueFormatError,
} from './base/errors.ts'
export type { Name, RangeLike, ResourceAddress } from './base/name.ts'
export { onStopSignal } from './base/stop-signals.ts'
export { type CloseOptions, type Cluster, createCluster } from './cluster/cluster.ts'
export { connect, createClient } from './cluster/connect.ts'
export type { ClientOptions, ConnectOptions } from './cluster/connect-options.ts'
export type { LockQuery, LockQueryFilter } from './cluster/lock-list.ts'
export { createPortOpener } from './connection/dial.ts'
export {
  type HandOverOptions,
  handOver,
  type RedeemOptions,
  redeem,
} from './hand-over/hand-over.ts'
export type { LockspaceDefaults } from './lock/defaults.ts'
export type {
  CancelFlags,
  ConvertFlags,
  ConvertOptions,
  UnlockFlags,
  UnlockOptions,
} from './lock/granted-lock-options.ts'
export type { Lock, WriteLock } from './lock/lock.ts'
export type { Completion, LockHandle } from './lock/lock-handle.ts'
export type {
  AcquireOptions,
  AcquireOrphanOptions,
  AdoptOptions,
  EnqueueOptions,
} from './lock/request-options.ts'
export type { AcquireTrace, LockTrace } from './lock/traces.ts'
export { bytes, counter, json, type ValueReading, type ValueType } from './lock/values.ts'
export type { LockBody, Lockspace, PurgeOptions, WriteLockBody } from './lockspace/lockspace.ts'
export type {
  LeaveOptions,
  OpenLockspace,
  OpenLockspaceOptions,
  RecoveryNews,
} from './lockspace/open-lockspace.ts'
export type { ClusterOptions, LeavingNode } from './session/cluster-options.ts'
export {
  openRawSession,
  type RawEvent,
  type RawSession,
  type RawSessionOptions,
} from './session/raw-session.ts'
export { asRunningWork } from './session/running-tasks.ts'
