/**
 * A member is *calm* when no client can trust a node outside its view any more: the view is active, and the grace of lost
 * nodes is over. From then on each trusted lock belongs to a route of some member.
 *
 * Invariant: the lock layer frees stranded locks and opens trees only when each member has said `reclaims-done` in this view.
 * A member says so when it is calm, and its routes that were unfinished at that moment are serving or forgotten.
 *
 * A *newcomer* does not know whether a grace from before its time still runs. So it takes no attach until all members have said
 * `reclaims-done`, and can say so itself at once. Otherwise a member that crashes soon after each start would keep all trees closed.
 */
import type { Membership, View } from '@holdfast/membership'
import type { Epoch, Instant, Millis, NodeId } from '@holdfast/primitives'
import { isUnfinished, type Route, type RouteTable } from './route-table.ts'

export interface CalmContext {
  readonly membership: Membership
  /** True while clients may still trust the last start of this node. */
  awaitsClients(): boolean
}

/** How far this node is with its `reclaims-done`. Each view begins with `not-due`. */
type Report =
  /** This node is neither calm nor a newcomer. */
  | { readonly stage: 'not-due' }
  /** These routes were unfinished when the report fell due. */
  | { readonly stage: 'awaiting'; readonly routes: Set<Route> }
  | { readonly stage: 'said' }

export class Calm {
  /** Turns true once in each view. */
  isCalm = false
  /** True once a view with this node has been active. Only then does each later round ask this node. */
  isEstablished = false
  readonly #node: CalmContext
  #view: View | undefined
  /** False also once this node has had to wait for clients itself, because that wait covers each earlier grace. */
  #isNewcomer = true
  /** The grace that begins when the next view is known to be active. */
  #owedMs: Millis = 0
  #graceUntil: Instant | undefined
  #report: Report = { stage: 'not-due' }
  /** The members that have said `reclaims-done` in this view. */
  readonly #done = new Set<NodeId>()

  constructor(node: CalmContext) {
    this.#node = node
  }

  install(view: View): void {
    const { timing, former } = view
    const rho = Math.max(timing.rho, former?.rho ?? 0)
    const graceMs = Math.max(timing.graceMs ?? 0, former?.graceMs ?? 0)
    if (owesGrace(view)) this.#owedMs = Math.max(this.#owedMs, (graceMs * (1 + rho)) / (1 - rho))
    this.#view = view
    this.isCalm = false
    this.#report = { stage: 'not-due' }
    this.#done.clear()
  }

  /** Returns true once in each view: when this node has to send `reclaims-done`. */
  watch(routes: RouteTable, now: Instant): boolean {
    if (this.#isNewcomer) this.#isNewcomer = !this.#hasArrived()
    this.isCalm ||= this.#hasCalmedDown(now)
    if (this.#report.stage === 'said' || !(this.isCalm || this.#isNewcomer)) return false
    if (this.#report.stage === 'not-due')
      this.#report = { stage: 'awaiting', routes: new Set([...routes.all()].filter(isUnfinished)) }
    if (this.#report.routes.size > 0) return false
    this.#report = { stage: 'said' }
    return true
  }

  #hasArrived(): boolean {
    const areAllCalm = this.isCalm && this.areAllDone(this.#view?.epoch ?? 0)
    return areAllCalm || this.#owedMs > 0 || this.#node.awaitsClients()
  }

  /** True when each later round asks this node, and no member opens a tree without waiting for its new routes. */
  get takesAttaches(): boolean {
    return this.isEstablished && (!this.#isNewcomer || this.#hasArrived())
  }

  #hasCalmedDown(now: Instant): boolean {
    const { membership } = this.#node
    if (
      this.#view === undefined ||
      this.#view.epoch !== membership.view?.epoch ||
      !membership.mayTakeOver(now)
    )
      return false
    this.isEstablished = true
    // A further view does not shorten the wait.
    if (this.#owedMs > 0) this.#graceUntil = Math.max(this.#graceUntil ?? now, now + this.#owedMs)
    this.#owedMs = 0
    if (now < (this.#graceUntil ?? now)) return false
    this.#graceUntil = undefined
    return !this.#node.awaitsClients()
  }

  /** The route is serving, or forgotten. */
  onFinished(route: Route): void {
    if (this.#report.stage === 'awaiting') this.#report.routes.delete(route)
  }

  onDone(from: NodeId): void {
    this.#done.add(from)
  }

  areAllDone(epoch: Epoch): boolean {
    const view = this.#view
    return view?.epoch === epoch && this.#done.size === view.members.length
  }

  deadline(now: Instant): Instant | undefined {
    return this.#graceUntil !== undefined && this.#graceUntil > now ? this.#graceUntil : undefined
  }
}

/**
 * The members of a view with ghosts wait for their grace. But that view may have had no member, as after the crash of all
 * nodes. So a view that has nobody from the last active one waits, too.
 */
function owesGrace({ ghosts, members, lastActive }: View): boolean {
  if (ghosts.length > 0) return true
  return lastActive > 0 && members.every(({ joined }) => joined > lastActive)
}
