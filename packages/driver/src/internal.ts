/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */

export { foundingTime } from './bootstrap-time.ts'
export {
  CLIENT_VARIABLES,
  type ClientSettings,
  readClientSettings,
  readJsonObject,
  type SettingsListener,
  TOKEN_VARIABLES,
  tokenSourceOf,
} from './client-settings.ts'
export type { Cancel, ClockReadings } from './clock.ts'
export type { ClockGuard } from './clock-guard.ts'
export { caSender, trustCas } from './default-cas.ts'
export type { Driver } from './drive.ts'
export type { FileStore, FileStoreOptions, LoadedValue } from './file-store.ts'
export { type FolderLock, lockFolder } from './folder-lock.ts'
export type { PeerAddress, PeerDirectory } from './peer-directory.ts'
export type { PeerLimits } from './peer-limits.ts'
export type { PeerDirectoryOptions, PeerFact } from './peer-options.ts'
export type { StoreErrorCode } from './store-error.ts'
export {
  readPath,
  readPemFile,
  readTextFile,
  readTextStream,
  readTokenFile,
  readWholePemFile,
  type TextFileOptions,
} from './text-file.ts'
