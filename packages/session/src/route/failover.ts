/**
 * Carries a session's calls and events, and fails it over when its connection or node fails. A *route* is the
 * session's attachment to one node. See `../../docs/moves.md` for the rules and the proof.
 *
 *     serving ── disconnect, node leaves or stalls ──► attach ──► confirm ──► replay ──► serving
 *
 * Invariants:
 *
 * - C1: Successive leases leave no gap. After a gap, only a session without locks or lock calls may fail
 *   over. Otherwise it could reclaim a lock that was freed and granted to another program in between.
 * - C2: The session confirms only its newest attach. From then on it relies only on that node's lease, and
 *   ignores earlier nodes. Otherwise, if the new node died, its locks could be freed while the client still
 *   relied on the old node's longer lease.
 * - C3: The client sends `close` only when the session has ended, because a node then frees its locks.
 * - C4: Calls keep their order: those in the ledger first, then those made during the failover.
 */

import { earliestOf, type Instant, type Millis } from '@holdfast/primitives'
import type { Asked, CompletionEvent, Event } from '../contract/session-types.ts'
import { toEnd } from '../ledger/completions.ts'
import { Ledger, type OpenCall } from '../ledger/ledger.ts'
import { Scheduler } from '../ledger/scheduler.ts'
import { type CallSink, Sender } from '../ledger/trees.ts'
import type { SessionEnd } from '../model/end-reasons.ts'
import type { SessionCall, SessionEvent, TaskReport } from '../model/messages.ts'
import { textOfOffer } from '../model/offer.ts'
import { Closing } from './closing.ts'
import { type Goal, NextNode } from './next-node.ts'
import { AHEAD_MAX, NodeConnection } from './node-connection.ts'
import { NodeSearch } from './node-search.ts'
import { replay, settle, weightOf } from './replay.ts'
import { SessionTimeout } from './session-timeout.ts'
import { type SharedMemory, SharedSession } from './shared-session.ts'
import {
  type ConnectionInput,
  type FailoverOptions,
  type FailoverOwner,
  OWN_CALL,
} from './types.ts'

/** A session that only waits for locks gives up on its node after this many pings without a renewal. */
const PINGS_WITHOUT_RENEWAL_MAX = 3
const FAILOVER_REASONS: readonly string[] = ['authority-lost', 'node-evicted', 'node-stopped']

/** The route numbers of a session that two threads share. */
export type RouteNumbers = Pick<SharedSession, 'nextRoute' | 'confirm'>

export class FailoverManager implements CallSink {
  readonly ledger: Ledger
  readonly scheduler: Scheduler
  readonly sender: Sender = new Sender(this)
  /** The connection of the current route. */
  conn: NodeConnection
  /** True while pongs may lie unread, because the program is in a long loop of calls (C8). */
  isBlocked = false
  readonly #options: FailoverOptions
  readonly #owner: FailoverOwner
  readonly #timeout: SessionTimeout
  readonly next: NextNode
  /** Absent while the session has no keepalive thread. */
  #shared: SharedSession | undefined
  #routes: RouteNumbers | undefined
  /** True from when the program has noticed a take-over, until its `confirm` (C10). */
  #isTaken = false
  #route = 0
  #phase: 'serving' | 'moving' | 'replaying' | 'over' = 'serving'
  #introduction: SessionCall | undefined
  /** How many calls had been sent at the last `confirm`. */
  #sentBefore = 0
  #replay: ReturnType<typeof replay> | undefined
  /** The event with which the current node has closed the session. */
  #lastEvent: Event<'closed'> | undefined
  #wantsStandby: boolean
  #watchedAt: Instant = 0
  #closing: Closing | undefined
  /** True if the session has ended with a persistent lock. */
  #leavesOrphans = false

  constructor(options: FailoverOptions, owner: FailoverOwner) {
    const { limits, first } = options
    this.#options = options
    this.#owner = owner
    this.#wantsStandby = options.keepsSpare === true
    this.scheduler = options.scheduler ?? new Scheduler()
    this.ledger = new Ledger({
      put: owner.emit,
      onSettled: (open, was) => this.scheduler.onSettled(this.sender, open, was),
    })
    this.conn = new NodeConnection(first, limits.guardMs, owner.put)
    this.conn.lease.pinnedUntil = options.pinnedUntil
    this.#timeout = new SessionTimeout(options, this.ledger, owner)
    this.next = new NextNode({
      search: options.search ?? new NodeSearch(),
      limits,
      put: owner.put,
      current: () => this.conn,
      attach: (conn, now) => this.#attach(conn, now),
    })
  }

  /** Sends the first calls of the session, once. */
  begin(introduction: SessionCall | undefined): void {
    if (this.#route > 0) return
    const { conn } = this
    const { offer } = this.#options
    this.#route = 1
    this.#introduction = introduction
    if (introduction !== undefined) conn.send(introduction)
    if (offer === undefined) return
    conn.send({ kind: 'ticket', call: OWN_CALL, outliveMs: 0, ticket: textOfOffer(offer) })
  }

  /** Instead of `begin`, for the keepalive thread. */
  resume(routes: RouteNumbers, introduction: SessionCall | undefined): void {
    this.#routes = routes
    this.#introduction = introduction
  }

  /** Lets a keepalive thread see the session. `open` gets the number of the newest route. */
  share(open: (route: number) => SharedMemory | undefined, now: Instant): void {
    const memory = open(this.#route)
    if (memory === undefined) return
    this.#shared = new SharedSession(memory, this.ledger)
    this.#routes = this.#shared
    this.#shared.begin(this.conn, now)
  }

  /** Begins an input. Returns false while the keepalive thread has the session. Call `leave` in any case. */
  enter(now: Instant): boolean {
    // The first input after a block may come from another session of the program.
    this.#shared?.catchUp(this.conn, now)
    if (this.#shared?.enter() !== false || this.#phase === 'over') return true
    if (this.#isTaken) return false
    this.#isTaken = true
    this.#replay = undefined
    this.conn.isLeaving = true
    this.#owner.handleEvent({ kind: 'moving' }, now)
    this.#watch(now)
    return false
  }

  leave(now: Instant): void {
    this.#shared?.leave(this.conn, now)
  }

  /** The session timeout that pings ask for. */
  get timeoutMs(): Millis {
    return this.#timeout.timeoutMs
  }

  deadline(): Instant | undefined {
    const { attached, end, lease } = this.conn
    if (this.#phase === 'over' || attached === undefined) return this.#closing?.deadline()
    const due = end === undefined ? lease.stalledAt : lease.until
    const own = due !== undefined && due > this.#watchedAt ? due : undefined
    return earliestOf(this.next.deadline(), own, this.#timeout.deadline())
  }

  // --- calls ---------------------------------------------------------------------------------------

  call(asked: Asked, now: Instant): void {
    const { call } = asked
    const open = this.ledger.add(asked)
    // Status queries bypass the queue: a program makes them precisely when its calls are stuck.
    if (call.kind === 'query' && call.what === 'status' && this.conn.end === undefined)
      this.send(open, now)
    else this.scheduler.put(this.sender, open, now) // C4
  }

  ping(call: number, now: Instant, isJoint = false, report?: TaskReport): void {
    this.#timeout.beforePing(this.conn, now)
    this.conn.ping(now, call, isJoint, report)
    this.next.onPing(now)
    const isBusy = this.next.isWorthStandby(this.ledger.isEmpty, now)
    const isNeeded = !this.#isPinned && (isBusy || this.#options.isRelied?.() === true)
    this.#wantsStandby ||= isNeeded && this.conn.attached?.hasOthers === true
  }

  /** A pinned branch keeps its locks without a lease, and fails over to a node that needs no dial. */
  get #isPinned(): boolean {
    return this.#options.pinnedUntil !== undefined
  }

  get isServing(): boolean {
    const hasNode = this.conn.end === undefined && !this.#isTaken
    return this.#phase === 'serving' && this.#replay === undefined && hasNode
  }

  get isOpen(): boolean {
    return this.isServing && this.conn.unread < this.conn.window
  }

  /** False while a dial is only for a standby connection. */
  get awaitsNode(): boolean {
    return this.#phase === 'over' || this.next.isMoving
  }

  get canMove(): boolean {
    return this.conn.attached !== undefined
  }

  /**
   * Backpressure: the program should request no new locks. Half of the window is reserved for calls on its
   * existing locks.
   */
  get isCrowded(): boolean {
    return this.conn.unread + this.sender.arrivals.length >= this.conn.window / 2
  }

  send(open: OpenCall, now: Instant): void {
    if ('lock' in open.asked.call) this.#timeout.beforeLockCall(this.conn, now)
    // The input may be one of another session. After a take-over, the next replay sends the call.
    const isOwn = this.#shared?.enter() ?? true
    this.ledger.markSent(open)
    if (isOwn) this.conn.send(open.asked.call)
    this.leave(now)
    this.conn.sent += 1
    if (this.conn.wantsPing) this.#owner.ping(now)
  }

  complete(completion: CompletionEvent, now: Instant): void {
    this.#shared?.enter()
    this.#owner.handleEvent(completion, now)
    this.leave(now)
  }

  /** Sends what has had to wait. Call this after each input that is no call. */
  flush(now: Instant): void {
    // Other programs wait for a replay, so it always has the full window.
    while (this.#replay !== undefined && this.conn.unread < AHEAD_MAX) {
      const { done, value } = this.#replay.next()
      if (done === true) this.#replay = undefined
      else if (value.kind === 'completion') this.complete(value, now)
      else this.conn.send(value)
      if (done !== true) this.conn.sent += weightOf(value)
      if (this.conn.wantsPing) this.#owner.ping(now)
    }
    this.scheduler.run(this.sender, now)
  }

  // --- events --------------------------------------------------------------------------------------

  take(input: ConnectionInput, now: Instant): void {
    this.#closing?.take(input, now)
    if (this.#phase === 'over') return
    if (input.kind === 'event') this.#onEvent(input.connection, input.event, now)
    else if (input.kind === 'disconnected') this.#onDisconnected(input, now)
    else if (input.kind === 'dialed') this.next.onDialed(input)
    else if (input.kind === 'not-dialed') this.next.onNotDialed(input.goesOn, now)
    else if (input.kind === 'clock-jumped')
      for (const conn of [this.conn, this.next.conn]) conn?.lease.age(input.lostMs ?? Infinity, now)
    for (const event of this.#timeout.takeDue(now))
      this.#onEvent(this.conn.params.connection, event, now)
    if (input.kind !== 'event' || input.event.kind !== 'completion') this.#watch(now)
  }

  #onEvent(connection: number, event: SessionEvent, now: Instant): void {
    const next = this.next.conn
    if (connection === this.conn.params.connection) {
      if (this.conn.end === undefined && !this.#isTaken) this.#onOwnEvent(event, now) // C2
    } else if (connection !== next?.params.connection)
      return // C2
    else if (event.kind === 'closed' && event.reason === 'revoked') this.#onClosed(event, now)
    else if (this.next.onEvent(next, event, now)) this.#confirm(next, now)
  }

  #onOwnEvent(event: SessionEvent, now: Instant): void {
    const { kind } = event
    if (this.#timeout.delays(event, now)) return
    if (kind === 'pong') this.#onPong(event, now)
    else if (kind === 'registered') this.#timeout.onRegistered(this.conn)
    else if (kind === 'replay' || kind === 'resumed') this.#onStep(kind, now)
    else if (kind === 'closed') this.#onClosed(event, now)
    else if (kind === 'queued') this.ledger.onEvent(event, now)
    else if (kind === 'refused') this.#onRefused(event, now)
    else this.#passOn(event, now)
  }

  #passOn(event: SessionEvent, now: Instant): void {
    const { conn } = this
    if (event.kind === 'opened' && conn.opened === undefined) conn.open(event, now)
    else if (event.kind === 'attached' && this.#options.offer !== undefined) conn.attached = event
    else if (event.kind === 'leaving') conn.isLeaving = true
    else if (event.kind === 'space' && event.call === OWN_CALL) return
    this.#owner.handleEvent(event, now)
  }

  #onRefused(answer: Event<'refused'>, now: Instant): void {
    if (answer.call !== OWN_CALL) this.#owner.handleEvent(answer, now)
    else this.#onClosed({ kind: 'closed', reason: 'refused', detail: answer.reason }, now)
  }

  #onPong(pong: Event<'pong'>, now: Instant): void {
    const at = this.conn.onPong(pong, now)
    if (at === undefined) return
    this.#owner.onNews?.({ kind: 'answered', at, authorityMs: pong.authorityMs })
    this.#timeout.onPong(pong, this.conn, now)
    this.#owner.handleEvent(pong, now)
    // The calls since the last ping may fill a window that has just narrowed.
    if (this.conn.wantsPing) this.#owner.ping(now)
  }

  #onClosed(event: Event<'closed'>, now: Instant): void {
    const { conn } = this
    const { lease } = conn
    const isKept = this.#isPinned && event.reason === 'session-expired' // Z2
    if (conn.attached === undefined || !(isKept || FAILOVER_REASONS.includes(event.reason))) {
      // The program must stop using its locks before the node receives `close`.
      this.#owner.onNews?.({ kind: 'ended', end: toEnd(event) })
      conn.attached = undefined
      this.#owner.handleEvent(event, now)
      return
    }
    const { keptMs } = event
    if (keptMs !== undefined && lease.ackedPingAt < lease.until) {
      // Safe to count from this ping: the node's next incarnation starts after every ping that this one has
      // answered.
      lease.prolong(lease.ackedPingAt, keptMs)
      this.#owner.onNews?.({ kind: 'answered', at: lease.ackedPingAt, authorityMs: keptMs })
    }
    conn.hangUp({ close: false })
    this.#lastEvent = event
    this.#onConnectionEnded(toEnd(event), now)
  }

  #onDisconnected(
    { connection, reason }: Extract<ConnectionInput, { kind: 'disconnected' }>,
    now: Instant,
  ): void {
    const conn = [this.conn, this.next.conn].find((one) => one?.params.connection === connection)
    if (conn === undefined || conn.end !== undefined) return
    conn.end = reason
    if (conn === this.next.conn) this.next.drop(now)
    else if (!this.canMove) this.#giveUp(reason, now)
    else this.#onConnectionEnded({ reason: 'connection-lost', detail: reason }, now)
  }

  #onConnectionEnded(end: SessionEnd, now: Instant): void {
    this.conn.lease.end = end
    this.#owner.onNews?.({ kind: 'ended', end })
    this.#owner.handleEvent({ kind: 'moving' }, now)
  }

  // --- moving --------------------------------------------------------------------------------------

  #mayMove(now: Instant): boolean {
    return this.canMove && (now < this.conn.lease.until || this.ledger.isEmpty) // C1
  }

  #watch(now: Instant): void {
    const { conn: candidate, confirmAt } = this.next
    if (candidate && candidate.end === undefined && confirmAt !== undefined)
      this.#confirm(candidate, now)
    if (this.#phase === 'over') return
    this.#watchedAt = now
    const { end, lease } = this.conn
    const isStalled = !this.isBlocked && now >= (lease.stalledAt ?? Number.POSITIVE_INFINITY)
    const mayMove = this.#mayMove(now)
    // A registered session keeps trying even without locks, because the cluster would wait for it.
    const isAwaited = now < lease.extension.until
    const isNeeded = now < lease.until && (!this.ledger.isEmpty || isAwaited)
    const isInVain = !isNeeded && this.next.isBackingOff && this.#options.isRelied?.() !== true
    if (end !== undefined && (!mayMove || isInVain)) this.#giveUp(end, now)
    else if (
      !mayMove &&
      this.canMove &&
      isStalled &&
      lease.pingsWithoutRenewal > PINGS_WITHOUT_RENEWAL_MAX
    )
      this.#giveUp('the node answers no more', now)
    else this.#search(mayMove, isStalled, now)
  }

  #search(mayMove: boolean, isStalled: boolean, now: Instant): void {
    const { end, isLeaving } = this.conn
    const isInTrouble = end !== undefined || isLeaving || isStalled
    const standby: Goal = this.#wantsStandby && this.canMove ? 'spare' : undefined
    this.next.watch(mayMove && isInTrouble ? 'move' : standby, now)
  }

  #attach(conn: NodeConnection, now: Instant): void {
    // A pause of one node can delay the renewals of all. Against a stale lease, any candidate would win then.
    if (this.conn.end === undefined && !this.conn.isLeaving) this.#owner.ping(now)
    this.#sendAttach(conn, this.ledger.locks.size)
    this.#timeout.beforeAttach(conn, this.conn, now)
    conn.ping(now)
  }

  #sendAttach(conn: NodeConnection, locks: number): void {
    this.#route = this.#routes?.nextRoute() ?? this.#route + 1
    if (this.#introduction !== undefined) conn.send(this.#introduction)
    const secret = this.#options.offer?.secret ?? ''
    conn.send({ kind: 'attach', call: OWN_CALL, secret, route: this.#route, locks, outliveMs: 0 })
  }

  #confirm(next: NodeConnection, now: Instant): void {
    const last = this.conn
    const { lastGrant } = next.lease
    const isWorth = this.next.isWorthMove(next, this.ledger.isEmpty, now)
    if (lastGrant === undefined || !this.#mayMove(now) || !isWorth) {
      this.next.drop(now)
      return
    }
    if (this.next.defers(this.ledger.locks.size, now)) return
    // C2: the other thread may have attached since.
    if (this.#routes?.confirm(this.#route) === false) {
      this.next.drop(now)
      return
    }
    // A move of the thread may have removed the entry for the last extension (T5).
    const inherits = !this.#isTaken
    this.#isTaken = false
    this.#owner.onNews?.({ kind: 'moved', ...lastGrant }) // C2
    this.next.take(now)
    next.lease.pinnedUntil = last.lease.pinnedUntil
    this.conn = next
    this.#phase = 'moving'
    this.#replay = undefined
    this.#lastEvent = undefined
    last.hangUp({ close: false })
    for (const event of settle(this.ledger)) this.#owner.handleEvent(event, now)
    this.#timeout.onMoved(next, last, inherits, now)
    this.#sentBefore = this.ledger.sentTotal
    const { isEmpty, grantedCount } = this.ledger
    next.send({ kind: 'confirm', call: OWN_CALL, ...(!isEmpty && { entries: grantedCount }) })
  }

  #onStep(step: 'replay' | 'resumed', now: Instant): void {
    const { opened } = this.conn
    if (step === 'replay' && this.#phase === 'moving') {
      this.#phase = 'replaying'
      this.#replay = replay(this.ledger, this.#sentBefore, now)
    } else if (step === 'resumed' && this.#phase === 'replaying' && opened !== undefined) {
      this.#phase = 'serving'
      const { session, leaseMs, node } = opened
      this.#owner.handleEvent({ kind: 'moved', session, leaseMs, node }, now)
    }
  }

  // --- the end -------------------------------------------------------------------------------------

  #giveUp(reason: string, now: Instant): void {
    if (this.#lastEvent !== undefined) this.#owner.handleEvent(this.#lastEvent, now)
    this.#owner.onBroken(reason)
  }

  /** Call this when the session ends. A persistent lock whose unlock was not sent would stay as an orphan. */
  sendLastCalls(): void {
    if (this.#phase !== 'serving' || this.#shared?.isTaken) return
    for (const { asked, state } of this.ledger.calls.values())
      if (state === 'unsent') this.conn.send(asked.call)
  }

  /** Takes no further event, and begins no failover. The connections stay open until `end`. */
  halt(): void {
    this.#phase = 'over'
    for (const { rare } of this.ledger.locks.each())
      this.#leavesOrphans ||= rare?.persistent === true
    this.#shared?.halt()
  }

  /** `close`: the program has been notified of the end, so the nodes may free its locks (C3). */
  end(how: { readonly close: boolean; readonly isLoss: boolean }): void {
    this.halt()
    const attach = (other: NodeConnection): void => this.#sendAttach(other, 0)
    this.#closing = new Closing({ put: this.#owner.put, attach })
    this.#closing.begin(this, { ...how, leavesOrphans: this.#leavesOrphans }, this.#watchedAt)
  }
}
