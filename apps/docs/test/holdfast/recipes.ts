export type {
  AcquireAllOptions,
  Election,
  FollowOptions,
  Leader,
  LeadOptions,
  LockSet,
  ReadWriteLock,
  RunOnceOptions,
  Semaphore,
  SemaphoreOptions,
  Term,
  WaitOptions,
} from '@holdfast/client/recipes'
export {
  acquireAll,
  leaderElection,
  readWriteLock,
  requestAll,
  runOnce,
  semaphore,
} from '@holdfast/client/recipes'
