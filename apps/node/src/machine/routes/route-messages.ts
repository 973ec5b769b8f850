/**
 * Peer messages for session failover. All except `route-ban` and `route-progress` are valid only in the view in which they were
 * sent.
 */
import { type Check, isOpenUnion, isText, isUint, isWord } from '@holdfast/primitives/internal'

/** A request to every member. `route` is the number of the requesting route. */
export interface RouteAsk {
  readonly kind: 'route-ask'
  readonly ask: number
  /**
   * When the member responds:
   *
   * - `move`: once it has dropped its lock records for the session's earlier routes.
   * - `roll-call`, the poll before locks are freed: once its grace has elapsed and it has no unfinished route
   *   with a higher number.
   */
  readonly what: 'move' | 'roll-call'
  readonly id: string
  readonly route: number
}

export type RouteMessage =
  | RouteAsk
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

const [number, id] = [isUint(), isText(64)]

const isMessage: Check<RouteMessage> = isOpenUnion<RouteMessage>({
  'route-ask': [
    {
      ask: number,
      what: isWord<RouteAsk['what']>({ move: true, 'roll-call': true }),
      id,
      route: number,
    },
    {},
  ],
  'route-answer': [{ ask: number }, {}],
  'route-progress': [{ id, entries: number }, {}],
  'route-ban': [{ id, detail: isText(2_048) }, {}],
  'reclaims-done': [{}, {}],
})

export function isRouteMessage(value: unknown): value is RouteMessage {
  return isMessage(value)
}
