export type {
  Lock,
  LockInfo,
  LockManager,
  LockManagerSnapshot,
  LockMode,
  LockOptions,
} from '@holdfast/client/web-locks'
export { webLocks } from '@holdfast/client/web-locks'
