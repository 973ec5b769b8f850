/**
 * Runs pure machines on a real clock. Also keeps the channels to the peers, and the durable record. The package works
 * with any machine, because its caller carries out the outputs.
 */
export type { Cancel, Clock, ClockReadings } from './clock.ts'
export type { ClockGuard } from './clock-guard.ts'
export { createClockGuard, UNNOTICED_MS_MAX } from './clock-guard.ts'
export { CLOCK_JUMP_MS } from './deprecated.ts'
export type { DriveOptions, Driver, Tick } from './drive.ts'
export { drive } from './drive.ts'
export type { FileStore, FileStoreOptions, LoadedValue } from './file-store.ts'
export { createFileStore } from './file-store.ts'
export type { FolderLock } from './folder-lock.ts'
export { lockFolder } from './folder-lock.ts'
export type { PeerAddress, PeerDirectory } from './peer-directory.ts'
export { createPeerDirectory } from './peer-directory.ts'
export type { PeerLimits } from './peer-limits.ts'
export { PEER_LIMITS } from './peer-limits.ts'
export type { PeerDirectoryOptions, PeerFact } from './peer-options.ts'
export type { StoreErrorCode } from './store-error.ts'
export { StoreError } from './store-error.ts'
export { createSystemClock } from './system-clock.ts'
export { readPath, readPemFile, readTextFile, readTextStream, readTokenFile } from './text-file.ts'
