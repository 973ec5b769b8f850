/**
 * Registers this node's routes at all members, and unregisters them (T2, T3 and T5 in `failover.md`).
 *
 * Invariant: a route counts as registered only after a round in which every member has added its entry. It stays
 * so until its last extension has expired, or the route is forgotten. A quorum would not do, because one informed
 * survivor decides when recovery may go on.
 */
import type { Instant } from '@holdfast/primitives'
import type { BroadcastRounds } from './broadcast-rounds.ts'
import type { FAILOVER, RegistryEntry, RouteMessage } from './route-messages.ts'
import type { Route } from './route-table.ts'

interface Registration {
  readonly entry: RegistryEntry
  readonly onEnd: () => void
  /** False if only the failover round carries the entry. */
  hasOwnRound: boolean
  isComplete: boolean
}

export class Registrations {
  readonly #rounds: BroadcastRounds
  readonly #broadcast: (message: RouteMessage) => void
  readonly #byRoute = new Map<Route, Registration>()

  constructor(rounds: BroadcastRounds, broadcast: (message: RouteMessage) => void) {
    this.#rounds = rounds
    this.#broadcast = broadcast
  }

  of(route: Route): Readonly<Registration> | undefined {
    return this.#byRoute.get(route)
  }

  /** The entries that members may have, including those of open rounds. */
  entries(): readonly RegistryEntry[] {
    return [...this.#byRoute].flatMap(([{ phase }, { entry }]) =>
      phase === 'attached' ? [] : [entry],
    )
  }

  /** An unconfirmed route needs no round of its own, because its failover will carry the entry. */
  begin(route: Route, entry: RegistryEntry, onEnd: () => void): void {
    this.#byRoute.set(route, { entry, onEnd, hasOwnRound: false, isComplete: false })
    if (route.phase !== 'attached') this.runRound('register', route)
  }

  /**
   * Runs a round that completes the route's present registration, if it has one. A failover round leaves that to a `register`
   * round that has begun, because only the latter waits for the erasure of the note (T8).
   */
  runRound(what: 'register' | typeof FAILOVER, route: Route, onEnd?: () => void): void {
    const known = this.#byRoute.get(route)
    const registration = what === 'register' || !known?.hasOwnRound ? known : undefined
    if (registration !== undefined) registration.hasOwnRound = what === 'register'
    this.#rounds.begin(what, route, () => {
      if (registration !== undefined && registration === this.#byRoute.get(route)) {
        registration.isComplete = true
        registration.onEnd()
      }
      onEnd?.()
    })
  }

  /** True when the route has an entry that no extension needs. */
  isExpired(route: Route, now: Instant): boolean {
    return now >= route.extendedUntil && this.#byRoute.has(route)
  }

  end(route: Route): void {
    if (this.#byRoute.delete(route) && route.phase !== 'attached')
      this.#broadcast({ kind: 'route-unregister', id: route.id, route: route.number })
  }

  /** The cluster has no session timeout any more, so the members have dropped all entries. */
  clear(): void {
    this.#byRoute.clear()
  }
}
