/**
 * Handles the calls that establish a route (a session's attachment to one node), and decides which other
 * calls each phase allows.
 *
 * Invariant (P1 in recovery's `routes.ts`): a route serves only once every ledger entry announced in `confirm`
 * has been reclaimed or given up. Serving earlier would let the old route's poll complete, and free a lock
 * that the client still relies on.
 */
import type { EngineOutput, LockEngine } from '@holdfast/lock-engine'
import type { Instant, Millis } from '@holdfast/primitives'
import type { Route } from '@holdfast/recovery/internal'
import { FAILOVER, type Routes } from '@holdfast/recovery/internal'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { offerIn, REVOKED_MAX } from '@holdfast/session/internal'
import type { SessionNumber } from '../model/inputs.ts'
import type { ReplayGate, RouteInput } from './replay-gate.ts'
import type { OpenSession } from './sessions.ts'

type Call<Kind> = Extract<SessionCall, { readonly kind: Kind }>
export type RouteCall = Call<
  'ticket' | 'spare' | 'link' | 'attach' | 'confirm' | 'reclaim' | 'reclaims-end'
>

export interface RouteCallsContext {
  readonly self: string
  readonly engine: LockEngine
  readonly routes: Routes
  readonly gate: Pick<ReplayGate, 'close' | 'open'>
  /** Absent if the node does not support session failover. */
  readonly idOf: ((secret: string) => string) | undefined
  /** The fields of the event `attached` that describe the node. */
  facts(session: OpenSession): { readonly saves: boolean; readonly hasOthers: boolean }
  /** False while the node has no lease, leaves or is drained. */
  takesSessions(now: Instant): boolean
  /** True if this node is that incarnation, and has room for a link. */
  takesLink(host: string): boolean
  authorityMs(now: Instant): Millis
  /** The longest that a duration on a client's clock can last on this node's. */
  onOwnClock(ms: Millis): Millis
  /** The duration of the lease that a voter grants to a member. */
  promiseMs(): Millis
  onServing(route: Route): void
  onAttachRefused(id: string, now: Instant): void
  notify(session: SessionNumber, event: SessionEvent): void
  end(session: SessionNumber, reason: 'refused' | 'revoked', detail: string, now: Instant): void
  /** Puts the input behind the calls that wait for the lock engine. */
  enqueue(input: RouteInput): void
}

export class RouteCalls {
  readonly #sessionManager: RouteCallsContext

  constructor(sessionManager: RouteCallsContext) {
    this.#sessionManager = sessionManager
  }

  take(open: OpenSession, call: RouteCall, now: Instant): void {
    const route = this.#sessionManager.routes.table.get(open.session)
    let error: string | undefined
    if (call.kind === 'link') error = this.#link(open, call, now)
    // A program of 0.5.0 would rely on this session for longer than its lease.
    else if (open.ofMember !== undefined)
      error = 'the program of another member can only open a link'
    else if (call.kind === 'ticket') this.#onHandshake(open, call, now)
    else if (call.kind === 'spare') open.isSide = open.id === undefined && !open.hasCalled
    else if (call.kind === 'attach') error = this.#attach(open, call, now)
    else if (call.kind === 'confirm' && route?.phase === 'attached') this.#confirm(route, call, now)
    else if (call.kind !== 'confirm' && route?.phase === 'replaying')
      error = this.#replay(route, call, now)
    else error = `${call.kind} came out of turn`
    if (error !== undefined) this.#sessionManager.end(open.session, 'refused', error, now)
  }

  #onHandshake(open: OpenSession, { ticket }: Call<'ticket'>, now: Instant): void {
    const { routes, idOf } = this.#sessionManager
    const { session } = open
    const offer = offerIn(ticket)
    if (offer === undefined || idOf === undefined || open.id !== undefined || open.hasCalled) return
    const id = idOf(offer.secret)
    open.id = id
    if (!offer.lasts) return
    this.#beginRoute(
      routes.table.add({ session, id, number: 1, phase: 'serving' }, now),
      false,
      now,
    )
    this.#sessionManager.notify(session, {
      kind: 'attached',
      id,
      ...this.#sessionManager.facts(open),
    })
  }

  #beginRoute({ session, id, number }: Route, replays: boolean, now: Instant): void {
    const route = { id, number }
    this.#sessionManager.engine.handle({ kind: 'session-route', session, route, replays }, now)
  }

  #link(open: OpenSession, call: Call<'link'>, now: Instant): string | undefined {
    const { self, routes, idOf, takesSessions, takesLink } = this.#sessionManager
    const { secret, route: number, home, host } = call
    if (idOf === undefined || open.id !== undefined || open.hasCalled)
      return 'link came out of turn'
    const id = idOf(secret)
    // If the home left the view unseen, nobody would end the link.
    const isKnown = takesLink(host) && routes.links.isMember(home) && routes.banOf(id) === undefined
    if (!isKnown || !takesSessions(now) || !routes.barrier.takesAttaches)
      return `node ${self} takes no links now`
    open.id = id
    const route = routes.table.add(
      { session: open.session, id, number, home, phase: 'serving' },
      now,
    )
    routes.links.links.add(route)
    this.#beginRoute(route, false, now)
    return undefined
  }

  #attach(
    open: OpenSession,
    { secret, route: number, locks }: Call<'attach'>,
    now: Instant,
  ): string | undefined {
    const { self, engine, routes, idOf, takesSessions } = this.#sessionManager
    const { session } = open
    if (idOf === undefined || open.id !== undefined || open.hasCalled || number < 2)
      return 'attach came out of turn'
    const id = idOf(secret)
    const ban = routes.banOf(id)
    if (ban !== undefined) {
      this.#sessionManager.end(session, 'revoked', ban, now)
      return undefined
    }
    // An embedded program has no other node.
    const isWelcome = open.isEmbedded
      ? this.#sessionManager.authorityMs(now) > 0
      : takesSessions(now)
    if (!isWelcome || !routes.barrier.takesAttaches) {
      this.#sessionManager.onAttachRefused(id, now)
      return `node ${self} takes no sessions now`
    }
    const here = routes.table.ofId(id).reduce((sum, one) => sum + engine.sizeOf(one.session), 0)
    if (!engine.hasRoomFor(locks - here))
      return `node ${self} has no capacity for ${locks} more locks`
    Object.assign(open, { id, isSide: false })
    const route = routes.table.add({ session, id, number, phase: 'attached' }, now)
    routes.limit.begin(route, now)
    this.#sessionManager.notify(session, {
      kind: 'attached',
      id,
      ...this.#sessionManager.facts(open),
    })
    return undefined
  }

  #confirm(route: Route, { entries, leaseMs = 0 }: Call<'confirm'>, now: Instant): void {
    const { routes, notify, gate, onOwnClock } = this.#sessionManager
    const { session } = route
    const replays = entries !== undefined
    route.entriesLeft = entries ?? 0
    route.phase = 'replaying'
    route.activeAt = Number.POSITIVE_INFINITY
    this.#beginRoute(route, replays, now)
    // The round may wait for a dead member's eviction. The ledger travels meanwhile, and takes no effect.
    if (replays) gate.close(session) // P3
    // C2: the round ends the earlier routes and their entries, on whose lease the client still relies.
    routes.awaitLease(route, leaseMs > 0 ? now + onOwnClock(leaseMs) : -Infinity, () =>
      routes.registrations.runRound(FAILOVER, route, () => gate.open(session)),
    )
    // A ping that has overtaken this call has left its entry for that round.
    if (route.awaitedLease && routes.registrations.of(route))
      routes.registrations.runRound('register', route)
    notify(session, { kind: 'replay' })
    // The client has nothing that an earlier route could report, so it need not wait for a silent member.
    if (!replays) this.#serve(route)
  }

  #replay(route: Route, call: Call<'reclaim' | 'reclaims-end'>, now: Instant): string | undefined {
    const { enqueue, routes } = this.#sessionManager
    const { session } = route
    route.activeAt = now
    route.entriesLeft -= call.kind === 'reclaim' ? call.entries.length : 0
    // A missing entry's lock would be freed while the client still relies on it.
    if (route.entriesLeft < 0 || (call.kind === 'reclaims-end' && route.entriesLeft > 0))
      return 'the ledger has another length than `confirm` said'
    if (call.kind === 'reclaim') {
      routes.onEntries(route, call.entries.length)
      enqueue({ kind: 'reclaim', session, entries: call.entries, places: call.places })
    } else {
      route.phase = 'reclaiming'
      enqueue({ kind: 'reclaims-end', session })
      this.#notifyWithheld(route)
    }
    return undefined
  }

  /**
   * Excludes these locks from the reclaim. They are freed only once this route serves (P2), and so only after
   * the client knows.
   */
  withhold(session: SessionNumber, locks: readonly number[], detail: string): void {
    const route = this.#sessionManager.routes.table.get(session)
    if (route?.phase !== 'replaying') return
    route.entriesLeft -= locks.length
    route.withheld ??= { locks: new Set(), detail }
    for (const lock of locks) route.withheld.locks.add(lock)
  }

  /** The ledger must not change while the client is sending it, so the loss is reported afterwards. */
  #notifyWithheld({ session, withheld }: Route): void {
    if (withheld === undefined) return
    const [all, { detail }] = [[...withheld.locks], withheld]
    for (let at = 0; at < all.length; at += REVOKED_MAX) {
      this.#sessionManager.notify(session, {
        kind: 'revoking',
        locks: all.slice(at, at + REVOKED_MAX),
        detail,
      })
    }
  }

  onGivenUp(session: SessionNumber, locks: readonly number[]): void {
    const route = this.#sessionManager.routes.table.get(session)
    if (route?.withheld === undefined) return
    for (const lock of locks) route.withheld.locks.delete(lock)
    this.#serveIfDone(route)
  }

  #serveIfDone(route: Route): void {
    const { phase, isReclaimed = false, withheld } = route
    if (phase === 'reclaiming' && isReclaimed && !withheld?.locks.size) this.#serve(route)
  }

  onStep(
    output: Extract<EngineOutput, { readonly kind: 'route' }>,
    isOpen: boolean,
    now: Instant,
  ): void {
    const { routes, end } = this.#sessionManager
    const route = routes.table.get(output.session)
    if (output.step === 'forgotten') routes.onForgotten(output.session, output.mayLeaveOrphan)
    else if (!isOpen) return
    else if (output.step === 'failed') end(output.session, 'refused', output.reason, now)
    else if (route?.phase === 'reclaiming') {
      // A client may send its `give-up` only after `resumed`. For the other members the route is unfinished until then.
      route.isReclaimed = true
      if (route.withheld !== undefined)
        this.#sessionManager.notify(route.session, { kind: 'resumed' })
      this.#serveIfDone(route)
    }
  }

  #serve(route: Route): void {
    this.#sessionManager.routes.onServing(route)
    this.#sessionManager.onServing(route)
    if (route.withheld === undefined)
      this.#sessionManager.notify(route.session, { kind: 'resumed' })
  }

  /** True if this session's calls may reach the engine. During replay these are its resent calls. */
  takesCalls(session: SessionNumber, now: Instant): boolean {
    const route = this.#sessionManager.routes.table.get(session)
    if (route?.phase === 'replaying') route.activeAt = now
    if (route?.phase === 'reclaiming') return route.isReclaimed === true
    return route === undefined || route.phase === 'serving' || route.phase === 'replaying'
  }

  /** False for a link, and if the client has stalled in a failover. */
  mayGrantLease(route: Route, now: Instant): boolean {
    if (route.home !== undefined) return false
    if (route.phase === 'serving' && !route.isLost) return true
    // The wait for the client begins with its first ping after `confirm`.
    route.activeAt = Math.min(route.activeAt, now)
    const waitsForClient = route.phase === 'attached' || route.phase === 'replaying' || route.isLost
    return !waitsForClient || now <= route.activeAt + this.#sessionManager.promiseMs()
  }
}
