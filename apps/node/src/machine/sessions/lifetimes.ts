/**
 * Grants session leases and ends sessions. Each pong grants a lease: the client's locks stay for the stated
 * time.
 *
 * Invariant: when the node ends a session, its locks stay until the client acknowledges the end or its last
 * lease expires. The client counts from when it sent the ping and allows for drift, so the lease expires
 * there first.
 *
 * Suppose an operator revokes a session whose client is partitioned. The client never receives `closed`, and
 * keeps using its lock. Freeing the lock immediately would give it two holders for the rest of the lease.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { earliestOf } from '@holdfast/primitives'
import { type Extension, isUnfinished, type Route } from '@holdfast/recovery/internal'
import type { SessionNumber } from '../model/inputs.ts'
import { shortenForDrift } from './client-clocks.ts'
import { EndedSessions } from './ended-sessions.ts'
import { FirstLeases } from './first-leases.ts'
import { LeaseExtensions } from './lease-extensions.ts'
import type { CloseReason, SessionManagerContext } from './manager-context.ts'
import type { RouteCalls } from './route-calls.ts'
import { SessionLeases } from './session-leases.ts'
import type { OpenSession, Sessions } from './sessions.ts'

export class Lifetimes {
  readonly extensions: LeaseExtensions
  /** When the last base lease of any session expires. */
  baseUntil: Instant = -Infinity
  /** Why the node has ended the session of each route. */
  readonly #endedFor = new WeakMap<Route, CloseReason>()
  readonly #context: SessionManagerContext
  readonly #sessions: Sessions
  readonly #mayGrantLease: RouteCalls['mayGrantLease']
  readonly #onReplaced: (session: SessionNumber) => void
  readonly #leases = new SessionLeases()
  readonly #endedSessions = new EndedSessions()
  readonly #firstLeases: FirstLeases

  constructor(
    context: SessionManagerContext,
    sessions: Sessions,
    sessionManager: Pick<RouteCalls, 'mayGrantLease'> & {
      onReplaced(session: SessionNumber): void
    },
  ) {
    this.#context = context
    this.#sessions = sessions
    this.extensions = new LeaseExtensions(context, sessions)
    this.#firstLeases = new FirstLeases(context.membership, context.self, context.routes.barrier)
    this.#mayGrantLease = sessionManager.mayGrantLease
    this.#onReplaced = sessionManager.onReplaced
  }

  /** The number of ended sessions whose leases may still be valid. */
  get endingCount(): number {
    return this.#endedSessions.size
  }

  /** Removes and returns the ended sessions whose leases are over. */
  takeDue(now: Instant): readonly SessionNumber[] {
    this.#endedSessions.pass(now)
    return this.#endedSessions.takeDue()
  }

  deadline(): Instant | undefined {
    return earliestOf(
      this.#sessions.deadline(),
      this.#leases.deadline(),
      this.#endedSessions.deadline(),
    )
  }

  /** A dead client must not keep a lock that is granted after its last lease expired. */
  onGrant(session: SessionNumber, now: Instant): void {
    if (this.#leases.isOver(session) && this.#isSilent(session, now))
      this.#endIfHolding(session, now)
  }

  /** Grants the session the longest possible base lease, and returns its duration. */
  grantLease(session: SessionNumber, now: Instant): Millis {
    const { limits, routes, authorityMs } = this.#context
    const [open, route] = [this.#sessions.get(session), routes.table.get(session)]
    if (route !== undefined && (open === undefined || !this.#mayGrantLease(route, now))) return 0
    const mayActMs = authorityMs(now)
    // An embedded program has no other node to try, and never registers.
    const isChoosy = route !== undefined && mayActMs > 0 && open?.isEmbedded === false
    if (isChoosy && !this.#firstLeases.admits(route, now)) return 0
    const grantedMs = Math.min(mayActMs, limits.sessionLeaseMs)
    if (open !== undefined && grantedMs > 0) this.#leases.make(session, now + grantedMs)
    this.baseUntil = Math.max(this.baseUntil, now + grantedMs)
    if (route === undefined) return grantedMs
    route.baseUntil = Math.max(route.baseUntil, now + grantedMs)
    routes.onLease(route, route.baseUntil)
    return grantedMs
  }

  /** Extends the base lease that was just granted. An offer is recorded, too, because the client may rely on it later (T1). */
  extend(session: SessionNumber, askedMs: Millis, now: Instant): Extension | undefined {
    const [open, route] = [this.#sessions.get(session), this.#context.routes.table.get(session)]
    const extension = open && route && this.extensions.offer(open, route, askedMs, now)
    if (route === undefined || extension === undefined) return undefined
    route.extendedUntil = Math.max(route.extendedUntil, now + extension.forMs)
    this.#leases.make(session, route.extendedUntil)
    if (extension.isRegistered) this.#context.routes.onLease(route, now + extension.forMs)
    return extension
  }

  /**
   * The session that a ping on a side connection renews (C9). `isLost` tells the keepalive thread to take the session
   * over: its connection or a link has ended, or the program has blocked in the middle of its replay.
   */
  renewedBy(
    named: { readonly session: string; readonly secret: string },
    now: Instant,
  ): { readonly open: OpenSession | undefined; readonly isLost: boolean } {
    const { self, routes, idOf, membership } = this.#context
    const session = Number(named.session.slice(self.length + 1))
    const id = named.session === `${self}/${session}` ? this.#sessions.get(session)?.id : undefined
    const { phase = 'serving', activeAt = now, isLost = false } = routes.table.get(session) ?? {}
    if (id === undefined || id !== idOf?.(named.secret) || phase === 'attached')
      return { open: undefined, isLost: true }
    const isStuck = phase === 'replaying' && now > activeAt + membership.timing.promiseMs / 3
    return { open: this.#sessions.heard(session, now), isLost: isLost || isStuck }
  }

  hasLease(session: SessionNumber): boolean {
    return this.#leases.until(session) !== undefined
  }

  forClients(length: Millis): Millis {
    return shortenForDrift(length, this.#context.rho())
  }

  /** The program has sent `close`, perhaps after the end of its session. */
  close(session: SessionNumber, now: Instant, isLoss = false): void {
    const route = this.#context.routes.table.get(session)
    if (route?.phase === 'serving') {
      route.isGivenUp = true
      if (route.home === undefined) this.#context.onGivenUp(route.id)
    }
    if (!this.#sessions.end(session)) {
      this.#endedSessions.confirm(session)
      return
    }
    // A session lease expires at the client just before the node's own lease does. The client then closes.
    const { membership } = this.#context
    if (membership.leaseRemaining(now) < membership.timing.promiseMs / 4)
      this.#countLost(session, 'authority-lost')
    else if (isLoss) this.#countLost(session, 'session-expired')
    this.#context.outbox.notify(session, { kind: 'closed', reason: 'asked' })
    this.#freeAt(session, now)
  }

  /**
   * Handles a closed connection. A live client relies on its lease while it fails over, so only its death ends the
   * lease. It may have failed over before that, so a route's locks still need the poll of all members (P2).
   */
  gone(session: SessionNumber, isDead: boolean, now: Instant): void {
    if (this.#end(session)) this.#freeAt(session, this.#leases.until(session) ?? now)
    if (isDead) this.#endedSessions.confirm(session)
  }

  /** Ends a link. Its locks stay until its poll is over (Z4). */
  endLink(session: SessionNumber, now: Instant): void {
    if (this.#sessions.has(session))
      this.#context.outbox.notify(session, { kind: 'closed', reason: 'continued' })
    this.gone(session, false, now)
  }

  /** A link that has had no call has nothing to free. Its poll would only cost the session a failover. */
  #end(session: SessionNumber): boolean {
    const route = this.#context.routes.table.get(session)
    if (route?.home !== undefined)
      route.isGivenUp ||= this.#sessions.get(session)?.hasCalled === false
    return this.#sessions.end(session)
  }

  /**
   * A higher route of the session has been confirmed. The engine forgets this route's locks, and frees none
   * before the poll.
   */
  replace(session: SessionNumber): void {
    if (this.#sessions.end(session))
      this.#context.outbox.notify(session, { kind: 'closed', reason: 'continued' })
    this.#leases.forget(session)
    this.#endedSessions.forget(session)
    this.#onReplaced(session)
  }

  /** Permanently ends a session, with its links. No other node accepts it afterwards. */
  revoke(session: SessionNumber, detail: string, now: Instant): void {
    const { routes } = this.#context
    const id = routes.table.get(session)?.id
    if (id !== undefined && routes.banOf(id) === undefined) routes.ban(id, detail)
    if (this.#sessions.has(session)) this.endByNode(session, 'revoked', now, detail)
  }

  closeAll(reason: CloseReason, now: Instant, detail?: string): void {
    for (const session of this.#sessions.numbers()) this.endByNode(session, reason, now, detail)
  }

  /**
   * Ends the sessions of a single-node cluster. The next incarnation honours the `saved` ones for `forMs`, so
   * shutdown need only wait for the other holders' leases.
   */
  closeForRestart(saved: readonly SessionNumber[], forMs: Millis, now: Instant): void {
    const { engine, outbox } = this.#context
    const end = (session: SessionNumber, until: Instant, more = {}): void => {
      if (!this.#sessions.end(session)) return
      outbox.notify(session, { kind: 'closed', reason: 'node-stopped', ...more })
      this.#freeAt(session, until)
    }
    const kept = { keptMs: this.forClients(forMs) }
    for (const one of saved) {
      // A blocked program hears of it only through its keepalive thread.
      const side = this.#sessions.get(one)?.side
      if (side !== undefined) end(side, now, kept)
      end(one, this.#leases.until(one) ?? now, kept)
    }
    this.#endedSessions.shorten(saved, forMs) // The next start covers only `forMs` of each last lease.
    for (const one of this.#sessions.numbers()) if (!engine.holds(one)) end(one, now)
    this.closeAll('node-stopped', now)
  }

  expire(now: Instant): void {
    this.#endedSessions.pass(now)
    for (const session of this.#leases.pass(now)) this.#endIfHolding(session, now)
    for (const session of this.#sessions.expired(now)) {
      // The home has recorded a link that has had a call, and so will end it. Its program may block meanwhile.
      const isLink = this.#context.routes.table.get(session)?.home !== undefined
      if (isLink && this.#sessions.get(session)?.hasCalled) this.#sessions.heard(session, now)
      else this.endByNode(session, 'session-expired', now)
    }
  }

  /** Ends a session whose lease has expired, if it holds locks, has links or is failing over. */
  #endIfHolding(session: SessionNumber, now: Instant): void {
    const { engine, routes } = this.#context
    const route = routes.table.get(session)
    const isInUse = route !== undefined && (isUnfinished(route) || route.links.length > 0)
    if (!(isInUse || engine.holds(session)) || !this.#sessions.has(session)) return
    this.endByNode(session, 'session-expired', now)
  }

  /** True after a quarter of the idle timeout without a call. A live client pings more often. */
  #isSilent(session: SessionNumber, now: Instant): boolean {
    return (
      now - (this.#sessions.get(session)?.heardAt ?? now) > this.#context.limits.sessionLeaseMs / 4
    )
  }

  endByNode(session: SessionNumber, reason: CloseReason, now: Instant, detail?: string): void {
    const detailField = detail === undefined ? {} : { detail }
    // The locks of a route are lost only if no other route has taken them by the time that they are freed.
    const route = this.#context.routes.table.get(session)
    if (route === undefined) this.#countLost(session, reason)
    else this.#endedFor.set(route, reason)
    this.#end(session)
    this.#context.outbox.notify(session, { kind: 'closed', reason, ...detailField })
    this.#freeAt(session, this.#leases.until(session) ?? now)
  }

  /**
   * A node without a lease frees nothing, and so would count no loss. But a client that still asks here in the last
   * moments of its extension has found no other node.
   */
  onAttachRefused(id: string, now: Instant): void {
    const { routes, membership } = this.#context
    for (const route of routes.table.ofId(id)) {
      const isLate = now >= route.extendedUntil - (2 / 3) * membership.timing.promiseMs
      const isExtended = route.extendedUntil > route.baseUntil
      if (isLate && isExtended && this.#endedFor.get(route) === 'authority-lost')
        this.reportLoss(route)
    }
  }

  /** Counts the locks that the route still has as lost, if the node has ended its session. */
  reportLoss(route: Route): void {
    const why = this.#endedFor.get(route)
    this.#endedFor.delete(route)
    if (why !== undefined) this.#countLost(route.session, why)
  }

  #countLost(session: SessionNumber, why: CloseReason): void {
    const { held: count } = this.#context.engine.countsOf(session)
    if (count > 0) this.#context.outbox.observe({ kind: 'locks-lost', why, count })
  }

  #freeAt(session: SessionNumber, at: Instant): void {
    this.#leases.forget(session)
    this.#endedSessions.add(session, Math.min(at, this.#neededUntil(session)))
  }

  /** The extension of a session without locks and links protects nothing, and would only keep its entry in the registry. */
  #neededUntil(session: SessionNumber): Instant {
    const { routes, engine } = this.#context
    const route = routes.table.get(session)
    const isEmpty = route?.links.length === 0 && engine.sizeOf(session) === 0
    return isEmpty && route.phase === 'serving' ? route.baseUntil : Infinity
  }
}
