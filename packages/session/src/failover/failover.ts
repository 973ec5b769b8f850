/**
 * Watches a session's connections, and fails it over when one of them or a node fails. A *route* is the session's
 * attachment to one node, its *home*, which grants the lease. `../../docs/failover.md` has the rules and the proof.
 *
 *     serving ── the home or a link is lost ──► attach ──► confirm, replay ──► serving
 *
 * Invariants:
 *
 * - C1: Successive leases leave no gap. After a gap, only a session without locks or lock calls may fail
 *   over. Otherwise it could reclaim a lock that was freed and granted to another program in between.
 * - C2: The session confirms only its newest attach. It keeps the lease that it has, and tells the new node, which
 *   replaces the earlier routes only when its own lease lasts as long. Later grants of earlier nodes do not count,
 *   because the new node does not know of them. If it died, the locks could be freed under such a grant.
 * - C3: The client sends `close` only when the session has ended, because a node then frees its locks.
 */

import { earliestOf, type Instant, type Millis } from '@holdfast/primitives'
import type { NodeConnection } from '../connection/node-connection.ts'
import {
  type ConnectionInput,
  type FailoverOptions,
  type FailoverOwner,
  OWN_CALL,
} from '../connection/types.ts'
import type { Event } from '../contract/session-types.ts'
import { toEnd } from '../ledger/completions.ts'
import type { LinksContext } from '../links/links.ts'
import type { SessionEnd } from '../model/end-reasons.ts'
import type { SessionCall, SessionEvent } from '../model/messages.ts'
import { textOfOffer } from '../model/offer.ts'
import { CallDispatcher } from './call-dispatcher.ts'
import { Closing } from './closing.ts'
import { NextNode } from './next-node.ts'
import { replay, settle } from './replay.ts'
import { type RouteFacts, type SharedMemory, SharedSession } from './shared-session.ts'

/** A session that only waits for locks gives up on its node after this many pings without a renewal. */
const PINGS_WITHOUT_RENEWAL_MAX = 3
const FAILOVER_REASONS: readonly string[] = ['authority-lost', 'node-evicted', 'node-stopped']

/** The route numbers of a session that two threads share. */
export type RouteNumbers = Pick<SharedSession, 'nextRoute' | 'confirm'>

export class FailoverManager extends CallDispatcher {
  /** True while pongs may lie unread, because the program is in a long loop of calls (C8). */
  isBlocked = false
  /** For the keepalive thread: until when the program may rely on a lease that the thread does not know. */
  programUntil: Instant = -Infinity
  readonly #options: FailoverOptions
  readonly #next: NextNode
  #routes: RouteNumbers | undefined
  /** The number of the newest attach, and that of the confirmed route. */
  #attached = 0
  #route = 1
  #introduction: SessionCall | undefined
  /** The event with which the current node has closed the session. */
  #lastEvent: Event<'closed'> | undefined
  #watchedAt: Instant = 0
  #closing: Closing | undefined
  /** True if the session has ended with a persistent lock. */
  #leavesOrphans = false

  constructor(options: FailoverOptions, owner: FailoverOwner) {
    super(options, owner)
    const { limits, isEmbedded = false } = options
    this.#options = options
    this.#next = new NextNode({
      ...{ search: this.search, limits, put: owner.put, isEmbedded },
      current: () => this.conn,
      takeOpen: (now) => this.#takeOpen(now),
      attach: (conn, now) => this.#attach(conn, now),
    })
  }

  /** Sends the first calls of the session, once. */
  begin(introduction: SessionCall | undefined): void {
    if (this.#attached > 0) return
    const { conn } = this
    const { offer } = this.#options
    this.#attached = 1
    this.#introduction = introduction
    if (introduction !== undefined) conn.send(introduction)
    if (offer === undefined) return
    conn.send({ kind: 'ticket', call: OWN_CALL, outliveMs: 0, ticket: textOfOffer(offer) })
  }

  // --- the keepalive thread ------------------------------------------------------------------------

  /** Instead of `begin`, for the keepalive thread. */
  resume(routes: RouteNumbers, introduction: SessionCall | undefined): void {
    this.#routes = routes
    this.#introduction = introduction
  }

  /** Lets a keepalive thread see the session. `open` gets the number of the newest route. */
  share(open: (route: number) => SharedMemory | undefined, now: Instant): void {
    const memory = open(this.#attached)
    if (memory === undefined) return
    this.shared = new SharedSession(memory, this.ledger, this.#facts)
    this.#routes = this.shared
    this.shared.begin(this.conn, now)
  }

  readonly #facts: RouteFacts = () => {
    const resuming = this.phase === 'serving' ? 'serving' : 'resuming'
    // Others may wait for the failover of a link without locks. An embedded session costs nothing to keep.
    const isWatched = this.#options.isEmbedded === true || this.links?.isEmpty === false
    return { phase: this.#next.isSearching ? 'searching' : resuming, isWatched }
  }

  /** Begins an input. Returns false while the keepalive thread has the session. End it with `shared.leave` in any case. */
  enter(now: Instant): boolean {
    this.now = now
    if (this.shared?.enter(this.conn, now) !== false || this.phase === 'over') return true
    if (this.isTaken) return false
    this.isTaken = true
    this.failOver()
    this.#watch(now)
    return false
  }

  /** As of the last input. */
  get hasExpired(): boolean {
    return this.now >= this.conn.lease.until
  }

  /** The session timeout that pings ask for. */
  get timeoutMs(): Millis {
    return this.timeout.timeoutMs
  }

  deadline(): Instant | undefined {
    const { attached, end, lease } = this.conn
    if (this.phase === 'over' || attached === undefined) return this.#closing?.deadline()
    const due = end === undefined && this.phase !== 'lost' ? lease.stalledAt : lease.until
    const own = due !== undefined && due > this.#watchedAt ? due : undefined
    const isUnnoticed = this.phase === 'lost' && !this.#next.isSearching
    const search = isUnnoticed && this.#mayFailOver(this.now) ? this.now : this.#next.deadline()
    return earliestOf(earliestOf(search, own), this.timeout.deadline(), this.links?.deadline())
  }

  // --- events --------------------------------------------------------------------------------------

  take(input: ConnectionInput, now: Instant): void {
    if (input.kind === 'event') {
      this.onEvent(input.connection, input.event, now)
      return
    }
    this.now = now
    this.#closing?.take(input, now)
    if (input.kind === 'link-dialed') this.links?.onDialed(input, now)
    if (this.phase === 'over') return
    if (input.kind === 'disconnected') this.#onDisconnected(input, now)
    else if (input.kind === 'dialed') this.#next.onDialed(input.connection)
    else if (input.kind === 'not-dialed') this.#next.onNotDialed(input.goesOn, now)
    else if (input.kind === 'clock-jumped')
      for (const conn of [this.conn, this.#next.conn])
        conn?.lease.age(input.lostMs ?? Infinity, now)
    this.#passDelayed(now)
    this.#watch(now)
  }

  /** A reopened connection keeps its number, so the candidate comes first. */
  onEvent(connection: number, event: SessionEvent, now: Instant): void {
    this.now = now
    this.#closing?.take({ kind: 'event', connection, event }, now)
    if (this.phase === 'over') return
    const next = this.#next.conn
    if (connection === next?.number) {
      if (next.admits(event)) this.#onCandidateEvent(next, event, now)
    } else {
      const isOwn =
        connection === this.conn.number
          ? this.conn.end === undefined // C2
          : this.links?.onEvent(connection, event, now) === true
      if (isOwn && !this.isTaken) this.#onOwnEvent(event, now)
    }
    if (this.timeout.isDelaying) this.#passDelayed(now)
    if (event.kind !== 'completion' && event.kind !== 'queued') this.#watch(now)
  }

  #passDelayed(now: Instant): void {
    for (const event of this.timeout.takeDue(now)) if (!this.isTaken) this.#onOwnEvent(event, now)
  }

  #onCandidateEvent(next: NodeConnection, event: SessionEvent, now: Instant): void {
    if (event.kind === 'closed' && event.reason === 'revoked') this.#onClosed(event, now)
    else if (this.#next.onEvent(next, event, now)) this.#confirm(next, now)
  }

  #onOwnEvent(event: SessionEvent, now: Instant): void {
    const { kind } = event
    if (this.timeout.isDelaying && this.timeout.delays(event, now)) return
    if (kind === 'completion') this.owner.handleEvent(event, now)
    else if (kind === 'pong') this.#onPong(event, now)
    else if (kind === 'registered') this.timeout.onRegistered(this.conn)
    else if (kind === 'resumed') this.#onResumed(now)
    else if (kind === 'route-lost') this.failOver()
    else if (kind === 'closed') this.#onClosed(event, now)
    else if (kind === 'queued') this.ledger.onEvent(event, now)
    else if (kind === 'refused') this.#onRefused(event, now)
    else this.#passOn(event, now)
  }

  #passOn(event: SessionEvent, now: Instant): void {
    const { conn } = this
    const { kind } = event
    if (kind === 'opened' && conn.opened === undefined) conn.open(event, now)
    else if (kind === 'attached' && this.#options.offer !== undefined) conn.attached = event
    else if (kind === 'leaving' || kind === 'staying') conn.isLeaving = kind === 'leaving'
    else if (kind === 'space' && event.call === OWN_CALL) return
    this.owner.handleEvent(event, now)
  }

  #onRefused(answer: Event<'refused'>, now: Instant): void {
    if (answer.call !== OWN_CALL) this.owner.handleEvent(answer, now)
    else this.#onClosed({ kind: 'closed', reason: 'refused', detail: answer.reason }, now)
  }

  #onPong(pong: Event<'pong'>, now: Instant): void {
    const at = this.conn.onPong(pong, now)
    if (at === undefined) return
    this.owner.onNews?.({ kind: 'answered', at, authorityMs: pong.authorityMs })
    this.timeout.onPong(pong, this.conn, now)
    this.owner.handleEvent(pong, now)
    this.links?.onHomePong(pong, at, now)
    // The calls since the last ping may fill a window that has just narrowed.
    if (this.conn.count(0)) this.owner.ping(now)
  }

  #onClosed(event: Event<'closed'>, now: Instant): void {
    const { conn } = this
    const { lease } = conn
    // A new route may expire before its `confirm` arrives. The lease that the session has kept is still recorded (C2).
    const isLateConfirm = event.reason === 'session-expired' && this.phase === 'resuming'
    const isOfNode = this.#outlivesHome && FAILOVER_REASONS.includes(event.reason)
    if (!isLateConfirm && !isOfNode) {
      // The program must stop using its locks before the node receives `close`.
      this.owner.onNews?.({ kind: 'ended', end: toEnd(event) })
      conn.attached = undefined
      this.owner.handleEvent(event, now)
      return
    }
    const { keptMs } = event
    if (keptMs !== undefined && lease.ackedPingAt < lease.until) {
      // Safe to count from this ping: the node's next incarnation starts after every ping that this one has
      // answered.
      lease.prolong(lease.ackedPingAt, keptMs)
      this.owner.onNews?.({ kind: 'answered', at: lease.ackedPingAt, authorityMs: keptMs })
    }
    conn.hangUp({ close: false })
    this.#lastEvent = event
    this.#onConnectionEnded(toEnd(event), now)
  }

  get #outlivesHome(): boolean {
    return this.canFailOver && this.#options.isEmbedded !== true
  }

  #onDisconnected(
    { connection, reason }: Extract<ConnectionInput, { kind: 'disconnected' }>,
    now: Instant,
  ): void {
    const [{ conn }, next, link] = [this, this.#next.conn, this.links?.at(connection)]
    if (connection === next?.number) {
      next.end = reason
      this.#next.drop(now)
    } else if (link !== undefined) this.links?.onDisconnected(link, reason, now)
    if (connection !== conn.number || conn.end !== undefined) return
    conn.end = reason
    if (!this.#outlivesHome) this.#giveUp(reason, now)
    else this.#onConnectionEnded({ reason: 'connection-lost', detail: reason }, now)
  }

  #onConnectionEnded(end: SessionEnd, now: Instant): void {
    this.conn.lease.end = end
    this.owner.onNews?.({ kind: 'ended', end })
    this.owner.handleEvent({ kind: 'failing-over' }, now)
  }

  // --- failover ------------------------------------------------------------------------------------

  /** The route serves no more. The next input begins the search. */
  failOver(): void {
    if (this.phase === 'lost' || this.phase === 'over' || !this.canFailOver) return
    this.phase = 'lost'
    this.replay = undefined
    this.owner.handleEvent({ kind: 'failing-over' }, this.now)
  }

  #mayFailOver(now: Instant): boolean {
    return this.canFailOver && (now < this.conn.lease.until || this.ledger.isEmpty) // C1
  }

  /** True if the session has to leave its route, whatever the lease of the next node is. */
  get #mustFailOver(): boolean {
    const { end, isLeaving } = this.conn
    return this.phase === 'lost' || end !== undefined || (isLeaving && this.#outlivesHome)
  }

  #watch(now: Instant): void {
    if (this.phase === 'over') return
    this.#watchedAt = now
    if (now >= (this.links?.deadline() ?? Infinity)) this.links?.retryFlushes(now)
    const { end, lease } = this.conn
    const isStalled = this.#suspectsHome(now)
    const mayFailOver = this.#mayFailOver(now)
    const reason = end ?? (this.phase === 'lost' ? 'the session could not fail over' : undefined)
    if (reason !== undefined && (!mayFailOver || this.#isInVain(now))) this.#giveUp(reason, now)
    else if (!mayFailOver && isStalled && lease.pingsWithoutRenewal > PINGS_WITHOUT_RENEWAL_MAX)
      this.#giveUp('the node answers no more', now)
    else {
      const isWanted = mayFailOver && (this.#mustFailOver || isStalled)
      if (isWanted !== this.#next.isSearching) this.shared?.republish()
      this.#next.watch(isWanted, now)
    }
  }

  #suspectsHome(now: Instant): boolean {
    return !this.isBlocked && this.#outlivesHome && this.conn.lease.isStalled(now)
  }

  /** True when the quick attempts have failed, and nothing depends on a further one. */
  #isInVain(now: Instant): boolean {
    const { lease } = this.conn
    // A registered session keeps trying even without locks, because the cluster would wait for it.
    const isAwaited = now < lease.extendedUntil || this.#options.isEmbedded === true
    const isNeeded = now < lease.until && (!this.ledger.isEmpty || isAwaited)
    return !isNeeded && this.#next.isBackingOff && this.#options.isPersistent !== true
  }

  /** A home that is well takes the next route itself. The program has no socket to an embedded node. */
  #takeOpen(now: Instant): NodeConnection | undefined {
    const { conn } = this
    const { limits, isEmbedded } = this.#options
    if (isEmbedded) return undefined
    const isOwn = conn.isCurrent && conn.renews === undefined && !this.isTaken
    const isWell = conn.end === undefined && !conn.isLeaving && !conn.lease.isStalled(now)
    if (this.phase !== 'lost' || !isOwn || !isWell) return this.links?.takeOpen(limits.guardMs, now)
    const next = conn.reopen(limits.guardMs)
    conn.lease.end = { reason: 'connection-lost', detail: conn.end as string }
    return next
  }

  #attach(conn: NodeConnection, now: Instant): void {
    // A pause of one node can delay the renewals of all. Against a stale lease, any candidate would win then.
    if (!this.#mustFailOver) this.owner.ping(now)
    this.#sendAttach(conn, this.ledger.locks.size)
  }

  #sendAttach(conn: NodeConnection, locks: number): void {
    this.#attached = this.#routes?.nextRoute() ?? this.#attached + 1
    const [secret, route] = [this.#options.offer?.secret ?? '', this.#attached]
    if (this.#introduction !== undefined) conn.send(this.#introduction)
    conn.send({ kind: 'attach', call: OWN_CALL, secret, route, locks, outliveMs: 0 })
  }

  handshake(nodes: Parameters<LinksContext['handshake']>[0]): readonly SessionCall[] {
    const [secret, route] = [this.#options.offer?.secret ?? '', this.#route]
    const link = { kind: 'link', call: OWN_CALL, secret, route, ...nodes } as const
    return this.#introduction === undefined ? [link] : [this.#introduction, link]
  }

  #confirm(next: NodeConnection, now: Instant): void {
    const { lease } = this.conn
    const { isEmpty } = this.ledger
    const isGain = this.#mustFailOver || next.lease.outlasts(lease)
    const isWorth = isGain && this.#next.isWorthFailover(next, isEmpty, now)
    const keptUntil = isEmpty ? -Infinity : Math.max(lease.until, this.programUntil)
    if (!isWorth || !this.#mayFailOver(now)) this.#next.drop(now)
    // A node of 0.5.0 replaces the earlier routes at once, so its lease must be long enough before the `confirm`.
    else if (!next.isCurrent && !next.lease.covers(keptUntil)) {
      next.timeoutMs = this.timeoutMs
      this.#next.askAgain(now)
    }
    // C2: the other thread may have attached since.
    else if (this.#routes?.confirm(this.#attached) === false) this.#next.drop(now)
    else this.#switchTo(next, keptUntil, now)
  }

  #switchTo(next: NodeConnection, keptUntil: Instant, now: Instant): void {
    const { conn: last, ledger } = this
    const { lastGrant } = next.lease
    if (lastGrant) this.owner.onNews?.({ kind: 'answered', ...lastGrant, isNewRoute: true })
    // A session without locks is served at once, and so before the new node's lease could catch up.
    if (!ledger.isEmpty) next.lease.keep(last.lease.until) // C2
    this.#next.take(now)
    this.isTaken = false
    this.conn = next
    this.#route = this.#attached
    this.phase = 'resuming'
    this.#lastEvent = undefined
    last.hangUp({ close: false })
    this.links?.onConfirmed(next.opened?.node)
    this.timeout.onConfirmed()
    for (const event of settle(ledger)) this.owner.handleEvent(event, now)
    const leaseMs = next.isCurrent && keptUntil > now && { leaseMs: Math.ceil(keptUntil - now) }
    const entries = !ledger.isEmpty && { entries: ledger.grantedCount }
    next.send({ kind: 'confirm', call: OWN_CALL, ...entries, ...leaseMs })
    // The program may block next, so the ledger follows in the same turn.
    this.replay = replay(ledger, ledger.sentTotal, now)
    this.owner.ping(now)
  }

  #onResumed(now: Instant): void {
    const { opened } = this.conn
    if (this.phase !== 'resuming' || opened === undefined) return
    this.phase = 'serving'
    this.shared?.republish()
    const { session, leaseMs, node } = opened
    this.owner.handleEvent({ kind: 'failed-over', session, leaseMs, node }, now)
  }

  // --- the end -------------------------------------------------------------------------------------

  #giveUp(reason: string, now: Instant): void {
    if (this.#lastEvent !== undefined) this.owner.handleEvent(this.#lastEvent, now)
    this.owner.onBroken(reason)
  }

  /** Takes no further event, and begins no failover. The connections stay open until `end`. */
  halt(): void {
    this.phase = 'over'
    for (const { rare } of this.ledger.locks.each())
      this.#leavesOrphans ||= rare?.persistent === true
    this.shared?.halt()
    this.links?.retryFlushes(this.now)
  }

  /** `close`: the program has been notified of the end, so the nodes may free its locks (C3). */
  end(how: { readonly close: boolean; readonly isLoss: boolean }): void {
    this.halt()
    const attach = (other: NodeConnection): void => this.#sendAttach(other, 0)
    this.links?.end(how)
    this.#closing = new Closing({ put: this.put, attach })
    this.#closing.begin(this.conn, { ...how, leavesOrphans: this.#leavesOrphans }, this.#watchedAt)
    this.#next.conn?.hangUp(how)
  }
}
