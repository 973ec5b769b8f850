/**
 * The node's side of session failover, and of freeing an ended session's locks. A route is a session's
 * attachment to one node. `packages/session/docs/failover.md` has the rules and the proof; the node's
 * `route-calls.ts` handles the client's calls.
 *
 * Invariants:
 *
 * - P1: A route is unfinished from its attach until the masters have every lock of the client's ledger under
 *   that route's number.
 * - P2: A route's locks are freed only after the client's `close`, or after a poll of all members.
 *   The poll starts once the client can no longer rely on this route's lease.
 * - P3: A replay takes effect only when no member has lock records of an earlier route, so no node reports a lock
 *   that has since been released.
 * - P4: By then each call of an earlier route that could leave an orphan has reached its master. A master forgets a
 *   route when it ends, so it could not tell a later arrival from a new request.
 *
 * Lease expiry alone is not enough for P2. A client may have left n1 and hold a valid lease from n2, with its
 * reclaims still in flight. If n1 freed the locks when the lease it granted expired, they could get a second
 * holder. So n2 withholds its poll response until the new route has finished.
 */

import type { View } from '@holdfast/membership'
import type { Epoch, Instant, Millis, NodeId } from '@holdfast/primitives'
import { Fifo, iterateBounded } from '@holdfast/primitives/internal'
import { BroadcastRounds } from './broadcast-rounds.ts'
import type { ExtensionNote } from './extension-note.ts'
import { FAILOVER_MS_MAX, FailoverTimeout } from './failover-timeout.ts'
import type { PendingEntries } from './pending-entries.ts'
import { ReclaimBarrier, type ReclaimBarrierContext } from './reclaim-barrier.ts'
import { Registrations } from './registrations.ts'
import { RouteLinks, type RouteLinksContext } from './route-links.ts'
import {
  FAILOVER,
  POLL,
  type RegistryList,
  type RouteAsk,
  type RouteMessage,
} from './route-messages.ts'
import { type Route, RouteTable } from './route-table.ts'
import { longestWaitMs, SessionRegistry } from './session-registry.ts'

export interface RoutesContext extends ReclaimBarrierContext, RouteLinksContext {
  readonly self: string
  readonly note: ExtensionNote
  send(to: NodeId, message: RouteMessage, now: Instant): void
  /** The most locks that a session can have. */
  readonly locksPerSessionMax: number
  /** Called in each step, so that the node can tell operators of a long wait. */
  watchPending(pending: PendingEntries, now: Instant): void
  /** Ends the session here, and has the engine forget its locks. */
  replace(session: number): void
  /** Has the engine free the locks of the session. */
  free(session: number): void
  revoke(session: number, detail: string, now: Instant): void
}

interface PendingRequest {
  readonly from: NodeId
  readonly message: RouteAsk
  /** The requesting route, if it is local. */
  readonly own: Route | undefined
}

/** Ban duration. No client keeps trying to fail over for longer than this after its last lease expires. */
const BAN_MS: Millis = 60_000
const TOO_SLOW = `the session has not finished its failover within ${FAILOVER_MS_MAX / 1_000} s`
/** A route reports its progress after each so many entries. */
const PROGRESS_STEP = 8_192
const BANS_MAX = 10_000
/** The most messages, and the most steps of passes, in one call of `work`. */
const BATCH_SIZE = 200

/** Takes the steps of all routes at this node, and answers the rounds of other members. */
export class Routes {
  readonly table: RouteTable = new RouteTable()
  readonly barrier: ReclaimBarrier
  readonly links: RouteLinks
  readonly limit: FailoverTimeout = new FailoverTimeout()
  readonly rounds: BroadcastRounds = new BroadcastRounds({
    send: (to, message) => this.#outgoing.push([to, message]),
    entryOf: (route) => this.registrations.of(route)?.entry,
    mayPoll: () => this.registry.isSettled,
  })
  readonly registry: SessionRegistry = new SessionRegistry()
  readonly registrations: Registrations = new Registrations(this.rounds, (message) =>
    this.#broadcast(message),
  )
  readonly #node: RoutesContext
  /** Messages wait here until the lock layer may work. */
  #outgoing = new Fifo<readonly [NodeId, RouteMessage]>()
  /** The installed view's unfinished passes over all routes, rounds or requests. */
  #passes: Iterator<void>[] = []
  /** Requests that this node has not answered yet, by session id. */
  readonly #pendingRequests = new Map<string, readonly PendingRequest[]>()
  readonly #bans = new Map<string, { readonly detail: string; readonly until: Instant }>()
  #openPolls = 0
  /** True when a message to this node itself may have settled the registry, after the barrier last looked. */
  #hasUnwatchedChange = false
  #view:
    | { readonly epoch: Epoch; readonly self: NodeId; readonly members: readonly NodeId[] }
    | undefined

  constructor(node: RoutesContext) {
    this.#node = node
    this.links = new RouteLinks(node, (route, now) => this.limit.begin(route, now))
    this.barrier = new ReclaimBarrier(node, this.registry)
  }

  // --- steps of a route ------------------------------------------------------------------------------

  onServing(route: Route): void {
    route.phase = 'serving'
    route.progress = 0
    if (!route.hasLostHost) this.#onFinished(route) // Z5
  }

  /** The client has delivered further entries. The nodes of its earlier routes time the failover, too. */
  onEntries(route: Route, count: number): void {
    route.delivered = Math.min(route.delivered + count, this.#node.locksPerSessionMax)
    if (route.delivered < route.progress + PROGRESS_STEP) return
    route.progress = route.delivered
    this.#reportProgress(route)
  }

  #reportProgress({ id, progress: entries }: Route): void {
    this.#broadcast({ kind: 'route-progress', id, entries })
  }

  #onProgress(id: string, entries: number): void {
    for (const route of this.table.ofId(id)) route.progress = Math.max(route.progress, entries)
  }

  /**
   * Called when the client no longer relies on this route's lease. Returns true if its locks may be freed
   * immediately; otherwise starts the poll.
   */
  onLeaseEnded(session: number): boolean {
    const route = this.table.get(session)
    if (route === undefined) return true
    const isClosed = route.isGivenUp && route.phase === 'serving' && !route.hasStartedPoll // P2
    if (!isClosed) this.#startPoll(route)
    // The `close` on a link may have been lost.
    else if (route.links.length > 0) this.rounds.begin(POLL, route, () => undefined)
    return isClosed
  }

  /** Calls `onEnd` once this route has a lease that lasts until then, and of which all members know (C2). */
  awaitLease(route: Route, until: Instant, onEnd: () => void): void {
    route.awaitedLease = { until, onEnd }
    this.onLease(route, route.baseUntil)
  }

  onLease(route: Route, until: Instant): void {
    const { awaitedLease } = route
    if (awaitedLease === undefined || until < awaitedLease.until || route.hasStartedPoll) return
    route.awaitedLease = undefined
    awaitedLease.onEnd()
  }

  #startPoll(route: Route): void {
    if (route.hasStartedPoll) return
    route.hasStartedPoll = true
    this.#openPolls += 1
    // Z4: the client may still rely on a link's route, and attach at a member that has answered. So a first round only
    // waits until the route is over.
    if (route.home !== undefined) this.rounds.begin(POLL, route, () => this.#poll(route))
    else this.#poll(route)
  }

  #poll(route: Route): void {
    // Once this route's lease has caught up, the client relies on no lower route. This poll then covers those, too.
    const passed = route.phase === 'attached' || route.awaitedLease ? 0 : route.number
    this.rounds.begin(POLL, route, () => {
      this.#openPolls -= 1
      this.#node.free(route.session)
      const lower = this.table.ofId(route.id).filter(({ number }) => number < passed)
      this.rounds.endPolls(new Set(lower))
    })
  }

  /** True while any route is unfinished or waiting for its poll. */
  get isEnding(): boolean {
    return this.#openPolls > 0 || this.limit.hasUnfinished
  }

  /** The engine has dropped its records of a replaced route. */
  onForgotten(session: number, mayLeaveOrphan: boolean): void {
    const route = this.table.get(session)
    if (route === undefined) return
    const release = (): void => {
      route.hasRecords = false
      this.#answerDue(route.id)
    }
    // P4: links keep their order, so a member that has answered has also read the route's calls.
    if (mayLeaveOrphan) this.rounds.begin('flush', route, release)
    else release()
  }

  /** The engine has closed the session. */
  onFreed(session: number): void {
    const route = this.table.get(session)
    if (route === undefined) return
    this.registrations.end(route) // T3
    this.links.delete(route)
    this.table.delete(route)
    this.#onFinished(route)
  }

  #onFinished(route: Route): void {
    this.barrier.onFinished(route)
    this.#answerDue(route.id)
  }

  // --- bans ------------------------------------------------------------------------------------------

  /** Ends the session on all members, and prevents it from attaching again. */
  ban(id: string, detail: string): void {
    this.#broadcast({ kind: 'route-ban', id, detail })
  }

  /** The reason, if the session is banned. */
  banOf(id: string): string | undefined {
    return this.#bans.get(id)?.detail
  }

  #onBan(id: string, detail: string, now: Instant): void {
    if (this.#bans.has(id)) return
    for (const [old, { until }] of this.#bans) {
      if (until > now && this.#bans.size < BANS_MAX) break
      this.#bans.delete(old)
    }
    this.#bans.set(id, { detail, until: now + BAN_MS })
    for (const { session } of this.table.ofId(id)) this.#node.revoke(session, detail, now)
  }

  // --- messages --------------------------------------------------------------------------------------

  #broadcast(message: RouteMessage): void {
    for (const to of this.#view?.members ?? []) this.#outgoing.push([to, message])
  }

  /** The lock layer has installed this view. */
  install(view: View, now: Instant): void {
    const self = view.members.find(({ node }) => node === this.#node.self)
    if (self === undefined) return
    const members = view.members.map(({ id }) => id)
    const bans = this.#outgoing
      .slice(0, this.#outgoing.length)
      .filter(([to, { kind }]) => kind === 'route-ban' && to === this.#view?.self)
    this.#view = { epoch: view.epoch, self: self.id, members }
    this.#outgoing = new Fifo()
    this.#pendingRequests.clear()
    this.barrier.install(view)
    const endLinks = this.links.install(view, now)
    this.registry.install(view, self)
    if (longestWaitMs(view) === 0) this.registrations.clear()
    for (const part of this.registry.list(this.registrations.entries(), now)) this.#broadcast(part) // T6
    this.limit.setGraceElapsed(false, now)
    this.#passes = [this.rounds.install(members), this.#reportAllProgress(), endLinks]
    // Resend the bans, which a new member has not received.
    for (const [, message] of bans)
      if (message.kind === 'route-ban') this.ban(message.id, message.detail)
    for (const [id, { detail, until }] of this.#bans) if (until > now) this.ban(id, detail)
  }

  *#reportAllProgress(): Iterator<void> {
    for (const route of this.table.scan()) {
      if (route.progress > 0) this.#reportProgress(route)
      yield
    }
  }

  *#answerAllDue(): Iterator<void> {
    for (const id of iterateBounded(this.#pendingRequests.keys(), this.#pendingRequests.size))
      yield this.#answerDue(id)
  }

  get hasWork(): boolean {
    return this.#outgoing.length + this.#passes.length > 0 || this.#hasUnwatchedChange
  }

  /** Returns the number of steps taken. */
  #runPasses(): number {
    let steps = 0
    for (; steps < BATCH_SIZE && this.#passes.length > 0; steps += 1)
      if (this.#passes[0]?.next().done === true) this.#passes.shift()
    return steps
  }

  /** Call this while the lock layer may work. Returns the number of steps taken. */
  work(now: Instant): number {
    const view = this.#view
    if (view === undefined) return 0
    const steps = this.#passes.length > 0 ? this.#runPasses() : 0
    const hadGraceElapsed = this.barrier.hasGraceElapsed
    if (this.barrier.watch(this.table, this.#passes, now))
      this.#broadcast({ kind: 'reclaims-done' })
    if (this.barrier.hasGraceElapsed && !hadGraceElapsed) {
      this.limit.setGraceElapsed(true, now)
      this.#passes.push(this.#answerAllDue(), this.rounds.resumePolls())
    }
    this.#node.watchPending(this.registry.pending, now)
    const overdue = this.limit.takeOverdue(now)
    if (overdue !== undefined) this.ban(overdue.id, TOO_SLOW)
    let sent = 0
    for (; sent < BATCH_SIZE && this.#outgoing.length > 0; sent += 1) {
      const [to, message] = this.#outgoing.take() as readonly [NodeId, RouteMessage]
      if (to === view.self) this.receive(to, view.epoch, message, now)
      else this.#node.send(to, message, now)
    }
    this.#hasUnwatchedChange = sent > 0 && !this.barrier.hasGraceElapsed
    return steps + sent
  }

  receive(from: NodeId, epoch: Epoch, message: RouteMessage, now: Instant): void {
    if (message.kind === 'route-ban') this.#onBan(message.id, message.detail, now)
    else if (message.kind === 'route-progress') this.#onProgress(message.id, message.entries)
    else if (message.kind === 'route-unregister')
      this.registry.onUnregister(from, message.id, message.route)
    else if (epoch !== this.#view?.epoch) return
    else if (message.kind === 'registry-list') this.#onList(from, message)
    else if (message.kind === 'reclaims-done') this.barrier.onDone(from)
    else if (message.kind === 'route-answer') this.rounds.onAnswer(from, message.ask)
    else {
      const own = from === this.#view.self ? this.rounds.routeOf(message.ask) : undefined
      this.#onAsk({ from, message, own }, now)
    }
  }

  #onList(from: NodeId, list: RegistryList): void {
    this.registry.onList(from, list)
    const entries = [...list.own, ...list.pending]
    if (entries.some(({ id }) => id !== '')) this.#node.note.eraseOnDisk()
  }

  onNoteErased(): void {
    this.#passes.push(this.#answerAllDue())
  }

  #onAsk(request: PendingRequest, now: Instant): void {
    const { what, id, entry } = request.message
    if (entry !== undefined) this.#node.note.eraseOnDisk()
    this.registry.onAsk(request.from, request.message)
    for (const route of what === POLL ? this.table.ofId(id) : [])
      if (route.number === request.message.route) this.links.onPoll(route, now)
    for (const route of what === FAILOVER ? this.#earlier(request) : []) {
      if (route.phase === 'replaced') continue
      if (route.phase === 'serving') this.limit.begin(route, now)
      route.phase = 'replaced'
      this.#node.replace(route.session)
      this.#startPoll(route)
    }
    this.#pendingRequests.set(id, [...(this.#pendingRequests.get(id) ?? []), request])
    this.#answerDue(id)
  }

  /** The routes that the requester supersedes. An equal number is that of its own link, or else of a faulty client. */
  #earlier({ message, own }: PendingRequest): readonly Route[] {
    return this.table
      .ofId(message.id)
      .filter((route) => route !== own && route.number <= message.route)
      .filter((route) => route.number < message.route || route.home === undefined)
  }

  #answerDue(id: string): void {
    const waiting: PendingRequest[] = []
    for (const request of this.#pendingRequests.get(id) ?? []) {
      if (this.#mayAnswer(request))
        this.#outgoing.push([request.from, { kind: 'route-answer', ask: request.message.ask }])
      else waiting.push(request)
    }
    if (waiting.length > 0) this.#pendingRequests.set(id, waiting)
    else this.#pendingRequests.delete(id)
  }

  #mayAnswer(request: PendingRequest): boolean {
    const { what, id, route, entry } = request.message
    // A flush has no entry, and so leaves the note on the disk.
    if (what === 'register' && entry === undefined) return true
    if (what === 'register') return request.own === undefined || !this.#node.note.stands // T8
    if (what === FAILOVER)
      return this.#earlier(request).every(
        ({ phase, hasRecords }) => phase !== 'replaced' || !hasRecords,
      ) // P3
    const isInTheWay = ({ number, phase, home, hasStartedPoll }: Route): boolean =>
      number === route
        ? home === undefined && !hasStartedPoll // Z4
        : number > route && phase !== 'serving'
    // A home waits for no link, and otherwise only higher routes delay a response. So polls cannot form a wait cycle.
    return this.barrier.hasGraceElapsed && !this.table.ofId(id).some(isInTheWay)
  }
}
