/**
 * The node's side of links (Z1 to Z5 in `failover.md`). A session takes some of its locks through nodes other than its home,
 * under the home's lease and with the number of the home's route.
 *
 * Invariants:
 *
 * - Z4: A link that ends asks all members, and the home answers only when its own lease for the route is over, or a
 *   higher route has replaced it. Only then does the link's poll begin. So a link needs no lease.
 * - Z5: In a view without a link's node, the home's route is unfinished. Nobody else can report that link's locks. So the
 *   home holds back `reclaims-done` until the session has failed over, or its lease has expired.
 *
 * Suppose that a program has its home at n1, and holds a lock that n2 masters through a link at n2. If n2 dies, the lock
 * exists only in the program. Without Z5 the new master would grant it again, although n1 still renews the lease.
 */
import type { View } from '@holdfast/membership'
import type { Incarnation, Instant } from '@holdfast/primitives'
import type { Route } from './route-table.ts'

export interface RouteLinksContext {
  /** Tells the client to fail over. */
  onRouteLost(session: number): void
  /** Ends a link's session here, which begins its poll. */
  endLink(session: number, now: Instant): void
}

export class RouteLinks {
  /** The routes of this node that have links, and the links at this node. */
  readonly homes: Set<Route> = new Set()
  readonly links: Set<Route> = new Set()
  readonly #node: RouteLinksContext
  readonly #onUnfinished: (route: Route, now: Instant) => void
  #members: ReadonlySet<Incarnation> = new Set()

  constructor(node: RouteLinksContext, onUnfinished: (route: Route, now: Instant) => void) {
    this.#node = node
    this.#onUnfinished = onUnfinished
  }

  isMember(incarnation: Incarnation): boolean {
    return this.#members.has(incarnation)
  }

  /** Call this only while the route has a lease, whose expiry ends its links. */
  record(route: Route, hosts: readonly Incarnation[], ping: number, now: Instant): void {
    // A ping may overtake an earlier one while the connection is full, and the earlier list may lack a link.
    if (ping < route.linksPing) return
    route.linksPing = ping
    route.links = hosts
    if (hosts.length === 0) this.homes.delete(route)
    else this.homes.add(route)
    this.#checkHosts(route, now)
  }

  /** Call this before the barrier looks for unfinished routes. Returns the steps that end the links of former members. */
  install({ members }: View, now: Instant): Iterator<void> {
    this.#members = new Set(members.map(({ incarnation }) => incarnation))
    for (const route of this.homes) this.#checkHosts(route, now)
    return this.#endOrphanedLinks([...this.links], now)
  }

  /** Also before the route serves: a client resumes, and may open links, while its `give-up` is still due. */
  #checkHosts(route: Route, now: Instant): void {
    if (route.hasLostHost || route.phase === 'replaced') return
    if (route.links.every((host) => this.isMember(host))) return // Z5
    route.hasLostHost = true
    this.#onUnfinished(route, now)
    this.#lose(route, now)
  }

  /** Their polls wait until the grace has elapsed, and so for the leases that the home has granted. */
  *#endOrphanedLinks(links: readonly Route[], now: Instant): Iterator<void> {
    for (const { session, home = '' } of links)
      yield this.isMember(home) ? undefined : this.#node.endLink(session, now)
  }

  /** Another part of this route has ended. Only a failover can save its locks, so the rest ends, too. */
  onPoll(route: Route, now: Instant): void {
    if (route.hasStartedPoll) return
    if (route.home === undefined) this.#lose(route, now)
    else this.#node.endLink(route.session, now)
  }

  /** A member still reports the locks of a link that has ended, so this alone delays no recovery. */
  #lose(route: Route, now: Instant): void {
    if (route.isLost || route.phase === 'replaced') return
    route.isLost = true
    route.activeAt = now
    this.#node.onRouteLost(route.session)
  }

  delete(route: Route): void {
    this.homes.delete(route)
    this.links.delete(route)
  }
}
