/**
 * Peer messages for session failover. All except `route-ban`, `route-progress` and `route-unregister` are valid only in
 * the view in which they were sent. Those about the registry are sent only under a session timeout.
 */
import type { Millis, NodeName } from '@holdfast/primitives'

/** The name of the failover round on the wire. */
export const FAILOVER = 'move'
/** The name of the poll on the wire. */
export const POLL = 'roll-call'

/** A route whose lease may outlast that of its node by `waitMs`. */
export interface RegistryEntry {
  readonly id: string
  readonly route: number
  readonly waitMs: Millis
  /** These two only name the session to operators. */
  readonly node: NodeName
  readonly program?: { readonly name: string }
}

/** The most entries in each field of one `registry-list`. */
export const LIST_ENTRIES_MAX = 32

/** A part of the list that each member sends to all at the start of each view. */
export interface RegistryList {
  readonly kind: 'registry-list'
  /** The sender's own routes. */
  readonly own: readonly RegistryEntry[]
  /** Those of former members, with what is left of their waits. */
  readonly pending: readonly RegistryEntry[]
  readonly isInformed: boolean
  /** True if no extension of the sender's earlier incarnations is valid. */
  readonly isClean: boolean
  readonly isLast: boolean
}

/** A request to every member. `route` is the number of the requesting route. */
export interface RouteAsk {
  readonly kind: 'route-ask'
  readonly ask: number
  /**
   * When the member responds:
   *
   * - `register`: at once.
   * - `FAILOVER`: once it has dropped its lock records for the session's earlier routes.
   * - `POLL`, before locks are freed: once its grace has elapsed and it has no unfinished route
   *   with a higher number.
   */
  readonly what: 'register' | typeof FAILOVER | typeof POLL
  /** With `register` and `FAILOVER`: the entry that the member adds to its registry. */
  readonly entry?: RegistryEntry
  readonly id: string
  readonly route: number
}

/** A message of session failover between two nodes. */
export type RouteMessage =
  | RouteAsk
  | RegistryList
  | { readonly kind: 'route-unregister'; readonly id: string; readonly route: number }
  | { readonly kind: 'route-answer'; readonly ask: number }
  /** A route of the session has delivered so many entries of its ledger. */
  | { readonly kind: 'route-progress'; readonly id: string; readonly entries: number }
  /** An operator revoked the session, or its failover timed out. */
  | { readonly kind: 'route-ban'; readonly id: string; readonly detail: string }
  /**
   * The sender's grace has elapsed, and the routes that were unfinished at that moment are serving or
   * forgotten.
   */
  | { readonly kind: 'reclaims-done' }
