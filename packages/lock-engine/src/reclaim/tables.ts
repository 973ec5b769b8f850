import type { LoneLocks } from '../lone/lone-locks.ts'
import type { MasterServices } from '../master/master-services.ts'
import type { CurrentTakeovers } from '../takeover/current-takeovers.ts'
import type { LeftOrphans } from '../takeover/left-orphans.ts'
import type { LockTables } from '../takeover/lock-tables.ts'
import type { MasterTakeover } from '../takeover/master-takeover.ts'

/** A step of a route that the node waits for. */
export type RouteStep = {
  readonly kind: 'route'
  readonly session: number
} /** A master has each lock of the ledger, and each unanswered call is on its way again. */ & (
  | { readonly step: 'reclaimed' }
  /** This node has no record of the session's locks any more. */
  | { readonly step: 'forgotten' }
  /** The client names a lock that it cannot have. The caller must end the session. */
  | { readonly step: 'failed'; readonly reason: string }
)

/** The tables that a move changes. */
export interface ReclaimTables extends LockTables, MasterServices {
  readonly lone: LoneLocks
  readonly takeover: {
    readonly current: CurrentTakeovers
    readonly master: MasterTakeover
    readonly orphans: LeftOrphans
  }
  /** Does long work in portions, from the next turn on. */
  later(job: Iterator<unknown>): void
  emit(output: RouteStep): void
}
