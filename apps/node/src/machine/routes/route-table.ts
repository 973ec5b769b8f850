/**
 * This node's routes. A route is a session's attachment to one node; each failover creates one with a higher
 * number. It is tracked from `attach` until the engine has freed or forgotten its locks.
 */
import { iterateBounded } from '@holdfast/lock-engine/internal'
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionEvent } from '@holdfast/session'
import type { SessionNumber } from '../model/inputs.ts'

export interface Route {
  readonly session: SessionNumber
  readonly id: string
  readonly number: number
  /** As in `OpenSession`. */
  readonly branchOf?: string | undefined
  /** As in the input `session-opened`. */
  readonly ofMember?: string | undefined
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
  /** Why the node has ended the session here. */
  endedFor?: Extract<SessionEvent, { readonly kind: 'closed' }>['reason']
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
export function isUnfinished({ phase }: Route): boolean {
  return phase !== 'serving' && phase !== 'forgotten'
}

type Index = Map<string, readonly Route[]>

export class RouteTable {
  readonly #bySession = new Map<SessionNumber, Route>()
  readonly #byId: Index = new Map()
  readonly #byFirst: Index = new Map()

  get(session: SessionNumber): Route | undefined {
    return this.#bySession.get(session)
  }

  ofId(id: string): readonly Route[] {
    return this.#byId.get(id) ?? []
  }

  /** The routes of that session's direct sessions (branches). */
  branchesOf(id: string): readonly Route[] {
    return this.#byFirst.get(id) ?? []
  }

  all(): Iterable<Route> {
    return this.#bySession.values()
  }

  /** For a pass in chunks. Has each route that is there from now on, and ends however many are added. */
  scan(): Iterable<Route> {
    return iterateBounded(this.#bySession.values(), this.#bySession.size)
  }

  add(
    name: Pick<Route, 'session' | 'id' | 'number' | 'phase' | 'branchOf' | 'ofMember'>,
    now: Instant,
  ): Route {
    const route = {
      ...name,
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
    const { branchOf } = route
    if (branchOf !== undefined) this.#byFirst.set(branchOf, [...this.branchesOf(branchOf), route])
    return route
  }

  delete(route: Route): void {
    remove(this.#byId, route.id, route)
    if (route.branchOf !== undefined) remove(this.#byFirst, route.branchOf, route)
    this.#bySession.delete(route.session)
    route.phase = 'forgotten'
  }
}

function remove(index: Index, id: string, route: Route): void {
  const others = (index.get(id) ?? []).filter((one) => one !== route)
  if (others.length > 0) index.set(id, others)
  else index.delete(id)
}
