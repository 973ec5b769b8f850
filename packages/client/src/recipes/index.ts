/** Common patterns made from locks. */

export type { WaitOptions } from '../base/waiting.ts'
export type { AcquireAllOptions, LockSet } from './acquire-all.ts'
export { acquireAll, requestAll } from './acquire-all.ts'
export type { HoldOptions, OptionsFirst } from './arguments.ts'
export type { Election, FollowOptions, Leader, LeadOptions, Term } from './leader-election.ts'
export { leaderElection } from './leader-election.ts'
export type { ReadWriteLock } from './read-write-lock.ts'
export { readWriteLock } from './read-write-lock.ts'
export type { RunOnceOptions } from './run-once.ts'
export { runOnce } from './run-once.ts'
export type { Semaphore, SemaphoreOptions, SemaphoreUsage, SlotOptions } from './semaphore.ts'
export { semaphore } from './semaphore.ts'
