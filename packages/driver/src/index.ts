/**
 * Runs pure state machines on a real clock. Also manages the channels to peers, and the durable record. The
 * package works with any state machine, because its caller executes the outputs.
 */
export type { Clock } from './clock.ts'
export { createClockGuard, UNNOTICED_MS_MAX } from './clock-guard.ts'
export { type DriveOptions, drive, type Tick } from './drive.ts'
export { createFileStore } from './file-store.ts'
export { createPeerDirectory } from './peer-directory.ts'
export { PEER_LIMITS } from './peer-limits.ts'
export { StoreError } from './store-error.ts'
export { createSystemClock } from './system-clock.ts'
