/**
 * This node's routes. A route is a session's attachment to one node; each failover creates one with a higher
 * number. It is tracked from `attach` until the engine has freed or forgotten its locks.
 */

import type { Incarnation, Instant, Millis } from '@holdfast/primitives'
import { iterateBounded } from '@holdfast/primitives/internal'

/** A session's attachment to this node, as its home or as a link. */
export interface Route {
  /** The number of the session at this node. */
  readonly session: number
  readonly id: string
  readonly number: number
  /** Only a link has this: the incarnation of the route's home. A link has the number of its route, and no lease. */
  readonly home?: Incarnation
  /** At the home: the incarnations of the nodes at which the route has links. */
  links: readonly Incarnation[]
  /** The number of the ping that has listed them. */
  linksPing: number
  /** True once a link has ended. The session must then fail over. */
  isLost: boolean
  /** True once a link's node has left the view. Nobody reports that link's locks, so the route is unfinished again (Z5). */
  hasLostHost: boolean
  /** Set from a `confirm` until this route's lease lasts as long as the one that the client has kept. */
  awaitedLease?: { readonly until: Instant; readonly onEnd: () => void } | undefined
  /**
   * The progress of the route:
   *
   * - `attached`: the node grants leases, but the client has not confirmed.
   * - `replaying`: the client is sending its ledger of locks.
   * - `reclaiming`: waiting for the masters to respond.
   * - `serving`: normal operation.
   * - `replaced`: a higher route has been confirmed.
   * - `forgotten`: the engine has closed the session, and the route has left the table.
   */
  phase: 'attached' | 'replaying' | 'reclaiming' | 'serving' | 'replaced' | 'forgotten'
  /** When the client last made progress in the failover. */
  activeAt: Instant
  /** How many entries of the ledger have not come yet. */
  entriesLeft: number
  /** The most entries that a route of this session has delivered in the present failover. */
  progress: number
  /** How many entries this route has delivered. */
  delivered: number
  /**
   * The locks excluded from this failover, and why. The route serves only after the client has given them up.
   */
  withheld?: { readonly locks: Set<number>; readonly detail: string }
  /** True once masters have answered for all other locks. */
  isReclaimed?: boolean
  /** False once the engine has dropped its records of the locks, and P4 holds for them. */
  hasRecords: boolean
  /** True once the client has sent `close`, which makes polling the members unnecessary. */
  isGivenUp: boolean
  hasStartedPoll: boolean
  /** When the last base lease expires, and the last extension. */
  baseUntil: Instant
  extendedUntil: Instant
}

/** An extended lease of a route. */
export interface Extension {
  /** The duration of the whole lease. */
  readonly forMs: Millis
  readonly isRegistered: boolean
}

/**
 * True while the route's locks may be unknown to their masters, or have no holder node to report them in
 * recovery.
 */
export function isUnfinished({ phase, hasLostHost }: Route): boolean {
  return phase === 'serving' ? hasLostHost : phase !== 'forgotten'
}

/** Finds routes by the number or the id of their session. */
export class RouteTable {
  readonly #bySession = new Map<number, Route>()
  readonly #byId = new Map<string, readonly Route[]>()

  get(session: number): Route | undefined {
    return this.#bySession.get(session)
  }

  ofId(id: string): readonly Route[] {
    return this.#byId.get(id) ?? []
  }

  all(): Iterable<Route> {
    return this.#bySession.values()
  }

  /** For a pass in chunks. Has each route that is there from now on, and ends however many are added. */
  scan(): Iterable<Route> {
    return iterateBounded(this.#bySession.values(), this.#bySession.size)
  }

  add(name: Pick<Route, 'session' | 'id' | 'number' | 'phase' | 'home'>, now: Instant): Route {
    const route = {
      ...name,
      links: [],
      linksPing: 0,
      isLost: false,
      hasLostHost: false,
      activeAt: now,
      entriesLeft: 0,
      progress: 0,
      delivered: 0,
      hasRecords: true,
      isGivenUp: false,
      hasStartedPoll: false,
      baseUntil: now,
      extendedUntil: now,
    }
    this.#bySession.set(route.session, route)
    this.#byId.set(route.id, [...this.ofId(route.id), route])
    return route
  }

  delete(route: Route): void {
    const others = this.ofId(route.id).filter((one) => one !== route)
    if (others.length > 0) this.#byId.set(route.id, others)
    else this.#byId.delete(route.id)
    this.#bySession.delete(route.session)
    route.phase = 'forgotten'
  }
}
