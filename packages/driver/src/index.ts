/**
 * Runs pure state machines on a real clock. Also manages the channels to peers, and the durable record. The
 * package works with any state machine, because its caller executes the outputs.
 */
export type { Cancel, Clock, ClockReadings } from './clock.ts'
export { type ClockGuard, createClockGuard, UNNOTICED_MS_MAX } from './clock-guard.ts'
export { CLOCK_JUMP_MS } from './deprecated.ts'
export { type DriveOptions, type Driver, drive, type Tick } from './drive.ts'
export {
  createFileStore,
  type FileStore,
  type FileStoreOptions,
  type LoadedValue,
} from './file-store.ts'
// Only for programs of earlier releases.
export {
  /** @deprecated Internal to Holdfast. */ CLIENT_VARIABLES,
  /** @deprecated Internal to Holdfast. */ type ClientSettings,
  /** @deprecated Internal to Holdfast. */ type FolderLock,
  /** @deprecated Internal to Holdfast. */ foundingTime,
  /** @deprecated Internal to Holdfast. */ lockFolder,
  /** @deprecated Internal to Holdfast. */ readClientSettings,
  /** @deprecated Internal to Holdfast. */ readPath,
  /** @deprecated Internal to Holdfast. */ readPemFile,
  /** @deprecated Internal to Holdfast. */ readTextFile,
  /** @deprecated Internal to Holdfast. */ readTextStream,
  /** @deprecated Internal to Holdfast. */ readTokenFile,
  /** @deprecated Internal to Holdfast. */ type SettingsListener,
  /** @deprecated Internal to Holdfast. */ tokenSourceOf,
} from './internal.ts'
export { createPeerDirectory, type PeerAddress, type PeerDirectory } from './peer-directory.ts'
export { PEER_LIMITS, type PeerLimits } from './peer-limits.ts'
export type { PeerDirectoryOptions, PeerFact } from './peer-options.ts'
export { StoreError, type StoreErrorCode } from './store-error.ts'
export { createSystemClock } from './system-clock.ts'
