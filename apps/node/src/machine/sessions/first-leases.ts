/**
 * A new session cannot tell a short lease from a fast timing, but its node can. So a node whose own lease runs out gives a new
 * session none (rule 9 of `failover.md`), and the client looks for another node.
 *
 * Nor does a new member give one before its first recovery is over. Suppose that it is in a crash loop with a program.
 * If each start registered a session, each death would begin a session timeout before the last one had ended, and
 * the names of the first death would never open.
 */
import { leaseMs, type Membership } from '@holdfast/membership'
import type { Instant, NodeName } from '@holdfast/primitives'
import type { ReclaimBarrier, Route } from '@holdfast/recovery/internal'
import { longestWaitMs } from '@holdfast/recovery/internal'
import { isAlone } from '../model/engine-view.ts'

/** The part of a healthy node's shortest lease in which a client still notices a failure, and fails over. */
const ENOUGH_PART = 3 / 4
const ROUNDING_MS = 1

export class FirstLeases {
  readonly #membership: Membership
  readonly #self: NodeName
  readonly #barrier: ReclaimBarrier
  readonly #admitted = new WeakSet<Route>()
  /** The end of the node's lease when it last refused the route. */
  readonly #refusedWith = new WeakMap<Route, Instant>()

  constructor(membership: Membership, self: NodeName, barrier: ReclaimBarrier) {
    this.#barrier = barrier
    this.#membership = membership
    this.#self = self
  }

  /** Call this only while the node has a lease. A session that fails over compares the offer with the lease that it has. */
  admits(route: Route, now: Instant): boolean {
    if (route.number > 1 || this.#admitted.has(route)) return true
    const { timing, view } = this.#membership
    if (!this.#barrier.hasOpened && view !== undefined && longestWaitMs(view) > 0) return false
    const leftMs = this.#membership.leaseRemaining(now)
    const enoughMs = (leaseMs(timing) - timing.heartbeatMs) * ENOUGH_PART
    const isEnough = leftMs >= enoughMs
    // Behind slow links each lease is short. A renewal shows that the node still has its peers.
    const isRenewed = now + leftMs > (this.#refusedWith.get(route) ?? Infinity) + ROUNDING_MS
    if (isEnough || isRenewed || isAlone(view, this.#self)) this.#admitted.add(route)
    else this.#refusedWith.set(route, now + leftMs)
    return this.#admitted.has(route)
  }
}
