/** The messages between nodes about the routes of sessions. All but `route-ban` count only in the view in which they were sent. */
import { type Check, isOpenUnion, isText, isUint, isWord } from '@holdfast/primitives/internal'

/** A question to every member. `route`: the number of the asking route. */
export interface RouteAsk {
  readonly kind: 'route-ask'
  readonly ask: number
  /**
   * `move`: the member answers when it has forgotten the locks of its earlier routes.
   * `roll-call`: the member answers when it is calm, and has no unfinished route with a higher number.
   */
  readonly what: 'move' | 'roll-call'
  readonly id: string
  readonly route: number
}

export type RouteMessage =
  | RouteAsk
  | { readonly kind: 'route-answer'; readonly ask: number }
  /** An operator has revoked the session, or its move takes too long. */
  | { readonly kind: 'route-ban'; readonly id: string; readonly detail: string }
  /** The sender is calm, and the routes that were unfinished at that moment are serving or forgotten. */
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
  'route-ban': [{ id, detail: isText(2_048) }, {}],
  'reclaims-done': [{}, {}],
})

export function isRouteMessage(value: unknown): value is RouteMessage {
  return isMessage(value)
}
