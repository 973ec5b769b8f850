/**
 * Runs pure state machines on a real clock. Also manages the channels to peers, and the durable record. The
 * package works with any state machine, because its caller executes the outputs.
 */
export type { Cancel, Clock, ClockReadings } from './clock.ts'
export { type ClockGuard, createClockGuard, UNNOTICED_MS_MAX } from './clock-guard.ts'
export { type DriveOptions, type Driver, drive, type Tick } from './drive.ts'
export {
  createFileStore,
  type FileStore,
  type FileStoreOptions,
  type LoadedValue,
} from './file-store.ts'
export { createPeerDirectory, type PeerAddress, type PeerDirectory } from './peer-directory.ts'
export { PEER_LIMITS, type PeerLimits } from './peer-limits.ts'
export type { PeerDirectoryOptions, PeerFact } from './peer-options.ts'
export { StoreError, type StoreErrorCode } from './store-error.ts'
export { createSystemClock } from './system-clock.ts'
