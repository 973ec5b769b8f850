/**
 * Sends a session's calls over its home and its links, and the replay after a failover. `failover.ts` decides which
 * connection is the home.
 *
 * Invariant (C4): calls keep their order: those in the ledger first, then those made during the failover.
 */

import type { Instant } from '@holdfast/primitives'
import { AHEAD_MAX, NodeConnection } from '../connection/node-connection.ts'
import { NodeSearch } from '../connection/node-search.ts'
import type { FailoverOptions, FailoverOwner, Put } from '../connection/types.ts'
import type { Asked, AskedOfNode, CompletionEvent } from '../contract/session-types.ts'
import { type Answered, Ledger, type OpenCall } from '../ledger/ledger.ts'
import { Scheduler } from '../ledger/scheduler.ts'
import type { Carrier } from '../ledger/session-lock.ts'
import { type CallSink, Sender } from '../ledger/trees.ts'
import type { OnAnswer } from '../links/flushes.ts'
import { Links, type LinksContext } from '../links/links.ts'
import type { PingReport, SessionCall } from '../model/messages.ts'
import { type replay, weightOf } from './replay.ts'
import { SessionTimeout } from './session-timeout.ts'
import type { SharedSession } from './shared-session.ts'

/** A query of the machine itself, whose answer the program never sees. */
type OwnQuery = AskedOfNode & { readonly onAnswer?: OnAnswer }

export abstract class CallDispatcher implements CallSink, LinksContext {
  readonly ledger: Ledger
  readonly scheduler: Scheduler
  readonly search: NodeSearch
  readonly put: Put
  readonly sender: Sender = new Sender(this)
  /** The connection to the home. */
  conn: NodeConnection
  /** Absent for a session that sends all calls to its home. */
  readonly links: Links | undefined
  /** True from when the program has noticed a take-over, until its `confirm` (C10). */
  isTaken = false
  /** The number of the request that may take a link. Any other one goes to the home. */
  mayUseLink: number | undefined
  protected readonly owner: FailoverOwner
  protected readonly timeout: SessionTimeout
  /** Absent while the session has no keepalive thread. */
  shared: SharedSession | undefined
  /** `lost`: the route serves no more, although the home may be well. */
  protected phase: 'serving' | 'lost' | 'resuming' | 'over' = 'serving'
  protected replay: ReturnType<typeof replay> | undefined
  /** The time of the last input. */
  protected now: Instant = 0

  constructor(options: FailoverOptions, owner: FailoverOwner) {
    const { limits, first, hasLinks } = options
    this.owner = owner
    this.put = owner.put
    this.scheduler = options.scheduler ?? new Scheduler()
    this.search = options.search ?? new NodeSearch()
    this.ledger = new Ledger({
      put: owner.emit,
      onAnswered: (output) => this.#onAnswered(output),
      onSettled: (open, was) => this.scheduler.onSettled(this.senderOf(open), open, was),
    })
    this.conn = new NodeConnection(first, limits.guardMs, owner.put)
    this.links = hasLinks ? new Links(this) : undefined
    const isInUse = (): boolean => !this.ledger.isEmpty || this.links?.isEmpty === false
    this.timeout = new SessionTimeout(options, isInUse, owner)
  }

  abstract handshake(nodes: Parameters<LinksContext['handshake']>[0]): readonly SessionCall[]
  abstract failOver(): void

  call(asked: Asked, now: Instant): void {
    const { call } = asked
    const open = this.ledger.add(asked)
    const { lock } = open
    if (call.kind === 'request' && lock !== undefined && call.call === this.mayUseLink) {
      const isPlain = call.alone === true && call.parent === undefined && call.persistent !== true
      if (isPlain) lock.sender = this.links?.senderFor(call.resource, now)
    } else if (call.kind === 'open-space') this.links?.onOpening(call.space)
    // Each later call on a lock, or below it, uses the link of its request.
    open.sender = (call.kind === 'reserve' ? this.ledger.locks.get(call.held) : lock)?.sender
    // Status queries bypass the queue: a program makes them precisely when its calls are stuck.
    if (call.kind === 'query' && call.what === 'status' && this.conn.end === undefined)
      this.send(open, now)
    else this.scheduler.put(this.senderOf(open), open, now) // C4
  }

  senderOf(user: { readonly sender: Carrier | undefined } | undefined): Sender {
    return (user?.sender?.current as Sender | undefined) ?? this.sender
  }

  ask(
    sender: Sender,
    query: Parameters<LinksContext['ask']>[1],
    onAnswer: OnAnswer,
    now: Instant,
  ): void {
    if (this.phase === 'over') {
      onAnswer(undefined, now)
      return
    }
    const call = { ...query, call: this.owner.nextNumber() }
    const open = this.ledger.add({ kind: 'call', call, onAnswer } as OwnQuery)
    open.sender = sender.current
    this.scheduler.putFirst(sender.current, open)
  }

  #onAnswered(output: Answered): void {
    const { call, onAnswer }: OwnQuery = output.asked
    if (call.kind === 'open-space') this.links?.onOpened()
    if (onAnswer) onAnswer(output.answer, this.now)
    else this.owner.emit(output)
  }

  ping(call: number, now: Instant, report?: PingReport): void {
    const links = this.isTaken ? undefined : this.links?.beforePing(call, now)
    this.timeout.beforePing(this.conn, now)
    this.conn.ping(now, call, links ? { ...report, links } : report)
  }

  pingHome(now: Instant): void {
    this.owner.ping(now)
  }

  get isServing(): boolean {
    return this.phase === 'serving' && this.replay === undefined && this.conn.end === undefined
  }

  get isOpen(): boolean {
    return this.isServing && this.conn.unread < this.conn.window
  }

  get canFailOver(): boolean {
    return this.conn.attached !== undefined
  }

  /**
   * Backpressure: the program should request no new locks. Half of the window is reserved for calls on its
   * existing locks.
   */
  get isCrowded(): boolean {
    const isHomeCrowded = this.conn.unread + this.sender.arrivals.length >= this.conn.window / 2
    return isHomeCrowded || this.links?.isCrowded === true
  }

  send(open: OpenCall, now: Instant): void {
    this.sendOn(this.conn, open, now)
    if (this.conn.count(1)) this.owner.ping(now)
  }

  sendOn(conn: NodeConnection, open: OpenCall, now: Instant): void {
    if ('lock' in open.asked.call) this.timeout.beforeLockCall(this.conn, now)
    // The scheduler also sends between two inputs. After a take-over, the next replay sends the call.
    const { shared } = this
    const enters = shared?.depth === 0
    if (enters) shared.enter()
    this.ledger.markSent(open)
    if (shared?.isTaken !== true) conn.send(open.asked.call)
    if (enters) shared.leave(this.conn, now)
  }

  post(call: SessionCall): void {
    this.conn.send(call)
  }

  complete(completion: CompletionEvent, now: Instant): void {
    this.shared?.enter()
    this.owner.handleEvent(completion, now)
    this.shared?.leave(this.conn, now)
  }

  run(sender: Sender, now: Instant): void {
    this.scheduler.run(sender, now)
  }

  /** Sends what has had to wait. Call this after each input that is no call. */
  flush(now: Instant): void {
    // Other programs wait for a replay, so it always has the full window.
    while (this.replay !== undefined && this.conn.unread < AHEAD_MAX) {
      const { done, value } = this.replay.next()
      if (done === true) this.replay = undefined
      else if (value.kind === 'completion') this.complete(value, now)
      else this.conn.send(value)
      if (this.conn.count(done === true ? 0 : weightOf(value))) this.owner.ping(now)
    }
    this.scheduler.run(this.sender, now)
  }

  /** Call this when the session ends. A persistent lock whose unlock was not sent would stay as an orphan. */
  sendLastCalls(): void {
    if (this.phase !== 'serving' || this.shared?.isTaken) return
    for (const open of this.ledger.calls.values())
      if (open.state === 'unsent') this.senderOf(open).sink.post(open.asked.call)
  }
}
