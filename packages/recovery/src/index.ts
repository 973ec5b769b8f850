/**
 * Recovers locks after a change of the view. A pure machine that drives any tables with the shape of
 * `LockTables`. It does not agree on views, and it does not grant locks.
 */
export type { Recovery, RecoveryInput, RecoveryOutput } from './coordinator.ts'
export { createRecovery } from './coordinator.ts'
export type { RecoveryMessage } from './messages.ts'
export { decodeRecoveryMessage, isForRecovery, transferRecordsMax } from './messages.ts'
export type {
  LockTables,
  Portion,
  RecoveryMember,
  RecoveryView,
  Rest,
  TableTransfer,
} from './tables.ts'
