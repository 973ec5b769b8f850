/**
 * Lock recovery after a view change: a pure state machine that drives any implementation of `LockTables`. It
 * neither agrees on views nor grants locks.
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
