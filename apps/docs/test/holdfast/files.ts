export type {
  ByteRange,
  FileLockConflict,
  FileLockGrant,
  FileLockMode,
  FileLockOptions,
  FileLocks,
  FileLocksOptions,
  FileWithStatus,
  LockedRange,
  OpenFile,
  OpenFileOptions,
  WantedRange,
} from '@holdfast/client/files'
export { FileClosedError, fileIdentity, fileLocks } from '@holdfast/client/files'
