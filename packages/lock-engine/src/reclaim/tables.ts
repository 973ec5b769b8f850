/** What the reclaim code needs from the engine, and the progress events that it emits. */
import type { CompactLocks } from '../compact/compact-locks.ts'
import type { MasterServices } from '../master/master-services.ts'
import type { CompactTakeover } from '../takeover/compact-takeover.ts'
import type { CurrentTakeovers } from '../takeover/current-takeovers.ts'
import type { InheritedOrphans } from '../takeover/inherited-orphans.ts'
import type { LockTables } from '../takeover/lock-tables.ts'
import type { MasterTakeover } from '../takeover/master-takeover.ts'

/** A progress event of a session failover, which the node waits for. */
export type RouteStep = {
  readonly kind: 'route'
  readonly session: number
} /** A master has each lock of the ledger, and each unanswered call is on its way again. */ & (
  | { readonly step: 'reclaimed' }
  /**
   * This node has no record of the session's locks any more. With `mayLeaveOrphan`, one of its messages may still be
   * on its way to a master, and would change the orphans there if it arrived after the session's end.
   */
  | { readonly step: 'forgotten'; readonly mayLeaveOrphan: boolean }
  /** The client claims a lock that it cannot hold. The caller must end the session. */
  | { readonly step: 'failed'; readonly reason: string }
)

/** The tables that a session failover modifies. */
export interface ReclaimTables extends LockTables, MasterServices {
  readonly compact: CompactLocks
  readonly takeover: {
    readonly current: CurrentTakeovers
    readonly master: MasterTakeover
    readonly compact: CompactTakeover
    readonly orphans: InheritedOrphans
  }
  /** Runs a long job in chunks, starting in the next turn. */
  later(job: Iterator<unknown>): void
  emit(output: RouteStep): void
}
