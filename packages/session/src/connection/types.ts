/** The inputs and outputs of a session's connections. */
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { SessionOutput } from '../contract/inputs-outputs.ts'
import type { LeaseNews } from '../contract/session-types.ts'
import type { Scheduler } from '../ledger/scheduler.ts'
import type { ClientLimits } from '../model/limits.ts'
import type { NodeStatus, SessionCall, SessionEvent } from '../model/messages.ts'
import type { Offer } from '../model/offer.ts'
import type { NodeSearch } from './node-search.ts'

/** A session's inputs from its connections and its clock. */
export type ConnectionInput =
  | { readonly kind: 'tick' }
  | { readonly kind: 'event'; readonly connection: number; readonly event: SessionEvent }
  | {
      readonly kind: 'disconnected'
      readonly connection: number
      readonly reason: string
    }
  /** The caller numbers its connections. */
  | { readonly kind: 'dialed'; readonly connection: number }
  /** Answers `dial-link`. Without `connection` the dial has failed. */
  | {
      readonly kind: 'link-dialed'
      readonly node: NodeName
      readonly connection: number | undefined
    }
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
   * Open a connection to the next node. Answer with `dialed` or `not-dialed`. The node of the connection `from` is
   * tried late.
   */
  | { readonly kind: 'dial'; readonly from?: number }
  /** Open a connection to this member. */
  | { readonly kind: 'dial-link'; readonly node: NodeName; readonly status: NodeStatus }

export type Put = (output: ConnectionOutput) => void

export interface FailoverOptions {
  readonly limits: ClientLimits
  /** The number of the first connection. */
  readonly first: number
  /** Absent for a session that never fails over. */
  readonly offer?: Offer | undefined
  /** True when the node runs in the program's process. The session then has no other home, and ends with that node. */
  readonly isEmbedded?: boolean
  /** True if the caller answers `dial-link`. */
  readonly hasLinks?: boolean
  /** With true the session looks for a node even without locks. */
  readonly isPersistent?: boolean
  /** A program keeps these two from one session to the next. */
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
  /** A number for a call of the machine itself. */
  nextNumber(): number
  onNews?(update: LeaseNews): void
  /** No node can resume the session. The owner must end the failover manager. */
  onBroken(reason: string): void
}

/** The reserved id for the failover manager's own calls, too high for a program's counter to reach. */
export const OWN_CALL: number = Number.MAX_SAFE_INTEGER

/**
 * The call id of keepalive pings, which shows the node that the program is stalled. A program numbers its
 * calls from 1.
 */
export const KEEPALIVE_CALL = 0
