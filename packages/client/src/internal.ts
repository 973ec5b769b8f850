/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */

export type { SessionClock } from './base/guarded-clock.ts'
export { createGuardedClock, systemClock } from './base/guarded-clock.ts'
export { watchSignals } from './base/stop-signals.ts'
export { type Alarm, createAlarm, timeoutClock } from './base/waiting.ts'
export { createLazyCluster, ownShutdown, type Work, workOf } from './cluster/cluster.ts'
export { connectAsAdmin, connectOnBehalf, type Sessions } from './cluster/connect.ts'
export { TUNING } from './cluster/connect-options.ts'
export { readAddresses } from './connection/addresses.ts'
export { createChannelPort } from './connection/channel-port.ts'
export type { Seeker } from './connection/dial-order.ts'
export { type ListedMember, MEMBERS, type MemberSource } from './connection/listed-members.ts'
export type { OtherNodes } from './connection/node-discovery.ts'
export { readLeaseUpdates } from './connection/thread/keepalive.ts'
export { threadFlags } from './connection/thread/thread-flags.ts'
export { partsOf } from './lock/joint-lock.ts'
export { enclosingLocks, runInsideRecipe } from './recipes/nested-calls.ts'
export { RunClaim, timeToClaim } from './recipes/run-claim.ts'
export { markerName } from './recipes/run-marker.ts'
export { type SemaphorePart, semaphorePartOf } from './recipes/semaphore-names.ts'
export type { NumberlessCall } from './session/raw-session.ts'
export { reservedFor } from './session/reserved-for.ts'
export { beginTask, runTask, type TaskLock } from './session/running-tasks.ts'
export type { Session } from './session/session.ts'
export { judge, RETRY_MS } from './session/verdict.ts'
