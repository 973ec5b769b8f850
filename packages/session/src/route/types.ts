/** The inputs and outputs of a session's connections. */
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionOutput } from '../contract/inputs-outputs.ts'
import type { StandInNews } from '../contract/session-types.ts'
import type { Scheduler } from '../ledger/scheduler.ts'
import type { ClientLimits } from '../model/limits.ts'
import type { SessionCall, SessionEvent } from '../model/messages.ts'
import type { Offer } from '../model/offer.ts'
import type { NodeSearch } from './node-search.ts'

/** A connection to a node. The caller numbers its connections. */
export interface Connection {
  readonly connection: number
}

/** A session's inputs from its connections and its clock. */
export type ConnectionInput =
  | { readonly kind: 'tick' }
  | { readonly kind: 'event'; readonly connection: number; readonly event: SessionEvent }
  | {
      readonly kind: 'disconnected'
      readonly connection: number
      readonly reason: string
    }
  | ({ readonly kind: 'dialed' } & Connection)
  /** No node has answered. With `goesOn` the caller tries again by itself. */
  | { readonly kind: 'not-dialed'; readonly goesOn: boolean }
  /** After a suspend or a forward step of the wall clock, leases end `lostMs` earlier. Default: at once. */
  | { readonly kind: 'clock-jumped'; readonly lostMs?: Millis }

/** A session's commands to its connections. */
export type ConnectionOutput =
  | { readonly kind: 'send'; readonly connection: number; readonly call: SessionCall }
  /** Close this connection, after the calls that were sent. */
  | { readonly kind: 'hang-up'; readonly connection: number }
  /**
   * Open a connection to the next node. Answer with `dialed` or `not-dialed`. With `includesCurrent`, the
   * session's current node takes its turn like any other.
   */
  | { readonly kind: 'dial'; readonly includesCurrent?: true }

export type Put = (output: ConnectionOutput) => void

export interface FailoverOptions {
  readonly limits: ClientLimits
  readonly first: Connection
  /** Absent for a session that never fails over. */
  readonly offer?: Offer | undefined
  /** True while the locks of other sessions would end with this one. It then looks for a node even without locks. */
  readonly isRelied?: (() => boolean) | undefined
  /** True for a session that wants a spare connection before its first lock. */
  readonly keepsSpare?: boolean
  /**
   * For a branch that its program's own node has pinned: the expiry of the primary session's lease, on which the branch
   * relies in place of its own (Z1 in `moves.md`).
   */
  readonly pinnedUntil?: (() => Instant) | undefined
  /** The sessions of a program share these two. */
  readonly scheduler?: Scheduler
  readonly search?: NodeSearch
}

/** The state machine that owns a `FailoverManager`. */
export interface FailoverOwner {
  readonly put: Put
  /** Receives the ledger's outputs for the program. */
  readonly emit: (output: SessionOutput) => void
  /** Receives a session event, and passes it to the ledger as soon as it may be delivered to the program. */
  handleEvent(event: SessionEvent, now: Instant): void
  /** Many calls have been sent, so a ping is due. */
  ping(now: Instant): void
  onNews?(update: StandInNews): void
  /** No node can resume the session. The owner must end the failover manager. */
  onBroken(reason: string): void
}

/** The reserved id for the failover manager's own calls, too high for a program's counter to reach. */
export const OWN_CALL: number = Number.MAX_SAFE_INTEGER

/**
 * The call id of keepalive pings, which shows the node that the program is stalled. A program numbers its
 * calls from 1.
 */
export const STAND_IN_CALL = 0
