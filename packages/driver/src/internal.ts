/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */

export { foundingTime } from './bootstrap-time.ts'
export {
  CLIENT_VARIABLES,
  type ClientSettings,
  readClientSettings,
  type SettingsListener,
  TOKEN_VARIABLES,
  tokenSourceOf,
} from './client-settings.ts'
export { type FolderLock, lockFolder } from './folder-lock.ts'
export {
  readPath,
  readPemFile,
  readTextFile,
  readTextStream,
  readTokenFile,
  readWholePemFileSync,
  type TextFileOptions,
} from './text-file.ts'
