/**
 * The barrier that holds back recovery after a view change until the clients of lost nodes have reclaimed
 * their locks or lost their leases.
 *
 * A member's *grace has elapsed* once its view is active, and its
 * registry awaits no session of a lost node (`session-registry.ts`). No
 * lease from a node outside the view is valid after that, so every lock that a client relies on belongs to a
 * route (a session's attachment to one node) at some member.
 *
 * Invariant: the lock layer frees the locks of lost nodes and opens trees only after every member has sent
 * `reclaims-done` in this view. A member sends it once its grace has elapsed and the routes that were
 * unfinished at that moment are serving or forgotten.
 *
 * Suppose a client holds a lock in EX through n1, and n1 crashes. The client attaches to n2 and gets a new
 * lease, but has not replayed its locks yet. If the master n3 freed n1's locks as soon as the view became
 * active, it would grant that lock to a second holder.
 *
 * A joining node cannot know whether an earlier grace period is still running. It therefore refuses attaches
 * until all members have sent `reclaims-done`, which lets it send its own immediately. Otherwise a
 * crash-looping member would keep all trees closed. It relies on the older members to wait, so it waits itself
 * if the oldest leave first.
 */
import type { Membership, View } from '@holdfast/membership'
import { waitOutMs } from '@holdfast/membership/internal'
import type { Epoch, Instant, NodeId } from '@holdfast/primitives'
import { isUnfinished, type Route, type RouteTable } from './route-table.ts'
import type { SessionRegistry } from './session-registry.ts'

export interface ReclaimBarrierContext {
  readonly membership: Membership
  /** True while clients may still hold leases from this node's previous incarnation. */
  awaitsClients(): boolean
}

/** The progress of this node's `reclaims-done`. Each view starts at `not-due`. */
type Report =
  /** Grace has not elapsed, and this node is not joining. */
  | { readonly stage: 'not-due' }
  /** These routes were unfinished when the report fell due. While `listing`, some are still missing. */
  | { readonly stage: 'listing' | 'awaiting'; readonly routes: Set<Route> }
  | { readonly stage: 'said' }

/** Decides when this node sends `reclaims-done`, and when it accepts attaches. */
export class ReclaimBarrier {
  /** Turns true once in each view. */
  hasGraceElapsed = false
  /**
   * True once a view containing this node has been active. Only then is it included in every later broadcast
   * round.
   */
  isEstablished = false
  /** True once all members have sent `reclaims-done` in a view in which this node's grace has elapsed. */
  hasOpened = false
  readonly #node: ReclaimBarrierContext
  readonly #registry: SessionRegistry
  #view: View | undefined
  /**
   * Also cleared once this node must wait for clients itself, because that wait covers any earlier grace
   * period.
   */
  #isJoining = true
  #report: Report = { stage: 'not-due' }
  /** The members that have sent `reclaims-done` in this view. */
  readonly #done = new Set<NodeId>()

  constructor(node: ReclaimBarrierContext, registry: SessionRegistry) {
    this.#registry = registry
    this.#node = node
  }

  install(view: View): void {
    if (needsGrace(view)) this.#registry.awaitGrace(view)
    if (this.#isJoining && hasLostOldest(this.#view, view)) this.#registry.awaitGrace(view)
    this.#view = view
    this.hasGraceElapsed = false
    this.#report = { stage: 'not-due' }
    this.#done.clear()
  }

  /** Returns true once in each view: when this node has to send `reclaims-done`. The caller runs `passes` in chunks. */
  watch(routes: RouteTable, passes: Iterator<void>[], now: Instant): boolean {
    this.#registry.pending.date(now)
    if (this.#view === undefined || !this.#registry.isInformed) return false // T6
    // This node has to wait anyway, and the awaited clients may know no other.
    if (this.#isJoining && !this.#registry.isSettled) this.#registry.awaitGrace(this.#view)
    if (this.#isJoining) this.#isJoining = !this.#coversEarlierGrace()
    this.hasGraceElapsed ||= this.#checkGraceElapsed(now)
    this.hasOpened ||= this.#isOpen
    if (this.#report.stage === 'said' || !(this.hasGraceElapsed || this.#isJoining)) return false
    if (this.#report.stage === 'not-due') {
      this.#report = { stage: 'listing', routes: new Set() }
      passes.push(this.#list(routes.scan(), this.#report.routes))
    }
    if (this.#report.stage === 'listing' || this.#report.routes.size > 0) return false
    this.#report = { stage: 'said' }
    return true
  }

  /** A route that finishes before its turn needs no wait. */
  *#list(all: Iterable<Route>, routes: Set<Route>): Iterator<void> {
    for (const route of all) {
      if (isUnfinished(route)) routes.add(route)
      yield
    }
    this.#report = { stage: 'awaiting', routes }
  }

  get #isOpen(): boolean {
    return this.hasGraceElapsed && this.areAllDone(this.#view?.epoch ?? 0)
  }

  #coversEarlierGrace(): boolean {
    if (!this.#registry.isSettled) return true
    return this.#isOpen || this.#node.awaitsClients()
  }

  /**
   * True when attaches are safe: every later round includes this node, and no member opens a tree without
   * waiting for its new routes.
   */
  get takesAttaches(): boolean {
    return this.isEstablished && (!this.#isJoining || this.#coversEarlierGrace())
  }

  #checkGraceElapsed(now: Instant): boolean {
    const { membership } = this.#node
    if (
      this.#view === undefined ||
      this.#view.epoch !== membership.view?.epoch ||
      !membership.mayTakeOver(now)
    )
      return false
    this.isEstablished = true
    this.#registry.pending.run(waitOutMs(this.#view, 1), now, (goneAt) =>
      membership.extensionsEndAt(goneAt),
    )
    if (!this.#registry.isSettled) return false // T4
    return !this.#node.awaitsClients()
  }

  /** The route is serving, or forgotten. */
  onFinished(route: Route): void {
    if ('routes' in this.#report) this.#report.routes.delete(route)
  }

  onDone(from: NodeId): void {
    this.#done.add(from)
    this.hasOpened ||= this.#isOpen
  }

  areAllDone(epoch: Epoch): boolean {
    const view = this.#view
    return view?.epoch === epoch && this.#done.size === view.members.length
  }

  deadline(now: Instant): Instant | undefined {
    return this.#registry.pending.deadline(now)
  }
}

/**
 * A view needs a grace period if it lists evicted members whose leases may still run (ghosts). That view may
 * have had no members to wait it out, as after all nodes crashed. So a view that shares no member with the
 * last active one needs it too.
 */
function needsGrace({ ghosts, members, lastActive }: View): boolean {
  if (ghosts.length > 0) return true
  return lastActive > 0 && members.every(({ joined }) => joined > lastActive)
}

/** True if the members that had joined first are all gone. They may have left during a grace period. */
function hasLostOldest(before: View | undefined, view: View): boolean {
  const firstJoined = ({ members }: View): number => Math.min(...members.map((one) => one.joined))
  return before !== undefined && firstJoined(view) > firstJoined(before)
}
