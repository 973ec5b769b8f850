/**
 * The nodes' side of session failover, which only Holdfast's own node needs. It may change with any release.
 * @module
 */

export { ExtensionNote } from './failover/extension-note.ts'
export { FAILOVER_MS_MAX } from './failover/failover-timeout.ts'
export { PendingEntries } from './failover/pending-entries.ts'
export type { ReclaimBarrier } from './failover/reclaim-barrier.ts'
export {
  FAILOVER,
  LIST_ENTRIES_MAX,
  POLL,
  type RegistryEntry,
  type RouteAsk,
  type RouteMessage,
} from './failover/route-messages.ts'
export {
  type Extension,
  isUnfinished,
  type Route,
  type RouteTable,
} from './failover/route-table.ts'
export { Routes } from './failover/routes.ts'
export { hasAlwaysBeenAlone, longestWaitMs } from './failover/session-registry.ts'
