/**
 * The calls and events of session failover. A *route* is the session's attachment to one node. None of the
 * calls has an answer of its own.
 *
 *     attach, ping ──► attached, pong   the new node grants a lease at once, backed by its own
 *     confirm, reclaim, the unanswered calls, reclaim, reclaims-end ──► resumed
 */
import type { LedgerEntry, LedgerPlace } from '@holdfast/lock-engine/internal'
import type { Millis, NodeName } from '@holdfast/primitives'

/** The most entries, and the most queue positions, in one `reclaim`. */
export const RECLAIMS_MAX = 256

export type RouteCall =
  /** Marks a connection without a session of its own, such as the keepalive thread's. The node does not list it. */
  | { readonly kind: 'spare'; readonly call: number }
  /**
   * Ends the connection's part in its route, as the end of the connection would, and lets it begin anew. The answer is
   * `reopened`. From version 9 on.
   */
  | { readonly kind: 'reopen'; readonly call: number }
  /**
   * Replaces `ticket` on a link. The node ends the connection's session when it cannot take the link. From version 9 on.
   */
  | {
      readonly kind: 'link'
      readonly call: number
      readonly secret: string
      readonly route: number
      /** The incarnations of the route's node, and of the node that the client means to reach. */
      readonly home: string
      readonly host: string
    }
  /** Replaces `ticket` on each connection after the first. The node ends the connection when it cannot take the session. */
  | {
      readonly kind: 'attach'
      readonly call: number
      readonly secret: string
      /** Higher than in each earlier `attach` of the session. The first connection is route 1. */
      readonly route: number
      /** About how many locks will come. */
      readonly locks: number
      /** As in `ticket`. */
      readonly outliveMs: Millis
    }
  /**
   * From now on the client ignores its earlier routes. Without `entries` it has no lock and no unanswered lock call.
   * `leaseMs`, from version 9 on, is what is left of the lease that they have granted, and on which it still relies.
   */
  | {
      readonly kind: 'confirm'
      readonly call: number
      readonly entries?: number
      readonly leaseMs?: Millis
    }
  | {
      readonly kind: 'reclaim'
      readonly call: number
      /** Parents come first. */
      readonly entries: readonly LedgerEntry[]
      readonly places: readonly LedgerPlace[]
    }
  | { readonly kind: 'reclaims-end'; readonly call: number }

export type RouteEvent =
  | {
      readonly kind: 'attached'
      /** The session keeps it for life. */
      readonly id: string
      /** The node has a disk and was started without peers, so it saves sessions. Only clients of 0.5.0 read it. */
      readonly saves: boolean
      readonly hasOthers: boolean
    }
  /** All members know of this route, so the client may rely on the `offeredMs` of earlier pongs. */
  | { readonly kind: 'registered' }
  /** The session must fail over, because the route has lost a link or its connection. From version 9 on. */
  | { readonly kind: 'route-lost' }
  /** The later events on this connection are those of a new session of the node. */
  | { readonly kind: 'reopened' }
  /** Answers `confirm`. Only a client of 0.5.0 waits for it. */
  | { readonly kind: 'replay' }
  | { readonly kind: 'resumed' }
  /** For the session machine: its calls wait until `failed-over`. The calls in `doubts` will get no answer. It is present from the `confirm` at the next node. */
  | { readonly kind: 'failing-over'; readonly doubts?: readonly number[] }
  /** For the session state machine: the session has resumed on this node. */
  | {
      readonly kind: 'failed-over'
      readonly session: string
      readonly leaseMs: Millis
      readonly node: NodeName
    }
