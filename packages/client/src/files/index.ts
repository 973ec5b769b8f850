/**
 * Locks on parts of files, with the rules of `fcntl`.
 *
 *     await using file = await fileLocks(cluster).open('shared.dat')
 *     await file.lock({ mode: 'write', start: 0, length: 100 })
 *     await file.unlock({ start: 40, length: 20 })
 */

export type { ByteRange, FileLockMode, LockedRange } from './byte-range.ts'
export type { FileLocks, FileLocksOptions, OpenFileOptions } from './file-locks.ts'
export { fileLocks } from './file-locks.ts'
export type { FileWithStatus } from './identity.ts'
export { fileIdentity } from './identity.ts'
export type {
  FileLockConflict,
  FileLockGrant,
  FileLockOptions,
  OpenFile,
  WantedRange,
} from './open-file.ts'
export { FileClosedError } from './open-file.ts'
