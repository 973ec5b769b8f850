/**
 * Keeps the session of a blocked program alive, in the keepalive thread (C9 and C10 in `failover.md`).
 *
 *     renew the program's route over a side connection ── its node fails ──► take over, and fail over
 *
 * Invariant: the ledger stays as the program has left it. The thread ignores all answers to its calls, so the program's
 * own failover repeats the same calls, and gets their first answers.
 */
import { earliestOf, type Instant, type Machine, type Millis } from '@holdfast/primitives'
import {
  type ConnectionInput,
  type ConnectionOutput,
  KEEPALIVE_CALL,
  OWN_CALL,
} from '../connection/types.ts'
import type { LeaseNews } from '../contract/session-types.ts'
import { toEnd } from '../ledger/completions.ts'
import type { Ledger } from '../ledger/ledger.ts'
import { type ClientLimits, pingInterval } from '../model/limits.ts'
import type { NodeStatus, SessionCall, SessionEvent } from '../model/messages.ts'
import { FailoverManager, type RouteNumbers } from './failover.ts'
import type { RouteState } from './shared-session.ts'

export interface KeepaliveOptions {
  /** Its times are on this machine's clock. */
  readonly state: RouteState
  /** How far the clocks have jumped since the program gave that state. */
  readonly lostMs: Millis
  /** The `reportedUntil` of the session's last block. The program may not have read that renewal yet. */
  readonly reportedUntil: Instant
  readonly secret: string
  readonly introduction: SessionCall | undefined
  readonly limits: ClientLimits
  /** The side connection. It drops the calls before its `opened`. */
  readonly first: number
  readonly routes: RouteNumbers
  readonly isEmbedded: boolean
  /**
   * Takes the session from the program, and fills the ledger. Returns the end of the program's newest lease, or
   * `undefined` if the program has changed its route since `state`.
   */
  takeOver(ledger: Ledger): Instant | undefined
}

/** `close`: the program has ended the session. `stop`: it goes on by itself, or may block no longer. */
export type KeepaliveInput = ConnectionInput | { readonly kind: 'close' | 'stop' }

/** An action for the thread's driver. */
export type KeepaliveOutput =
  | ConnectionOutput
  /** For the program, before any later output is carried out. */
  | { readonly kind: 'news'; readonly news: LeaseNews }
  | { readonly kind: 'status'; readonly status: NodeStatus }
  | { readonly kind: 'ended' }

type Pong = Extract<SessionEvent, { readonly kind: 'pong' }>

const OF_CONNECTION = [
  'opened',
  'attached',
  'pong',
  'registered',
  'route-lost',
  'resumed',
  'leaving',
  'closed',
]

/** The thread's state machine for one block of one session. */
export class KeepaliveSession implements Machine<KeepaliveInput, KeepaliveOutput> {
  isTaken = false
  readonly #options: KeepaliveOptions
  readonly #failover: FailoverManager
  readonly outputs: KeepaliveOutput[] = []
  readonly #put = (output: KeepaliveOutput): void => void this.outputs.push(output)
  #pingedAt: Instant
  /** That of the last status query. A node of 0.5.0 names none, which counts as 0. */
  #epoch: number | undefined
  /** Each query needs its own number, above those of the program's calls, which a failover repeats. */
  #lastQuery = 2 ** 52
  #isOver = false

  constructor(options: KeepaliveOptions, now: Instant) {
    const { state, secret, limits, first, lostMs, isEmbedded } = options
    this.#options = options
    this.#pingedAt = now
    this.#failover = new FailoverManager(
      { limits, first, offer: { secret, lasts: true }, isEmbedded, isPersistent: true },
      {
        put: this.#put,
        emit: () => undefined,
        nextNumber: () => KEEPALIVE_CALL,
        handleEvent: (event, at) => this.#handleEvent(event, at),
        ping: (at) => this.#ping(at),
        onNews: (news) => this.#put({ kind: 'news', news }),
        onBroken: () => this.#end(false),
      },
    )
    this.#failover.resume(options.routes, options.introduction)
    const { conn } = this.#failover
    conn.open(state.opened, now)
    conn.attached = state.attached
    conn.renews = { session: state.opened.session, secret }
    conn.timeoutMs = state.attached && this.#failover.timeoutMs
    conn.lease.adopt(state)
    conn.lease.age(lostMs, now)
    // Without an answer the node is suspected, also if the dial hangs.
    this.#ping(now)
    // The program has no route that this thread could renew for long.
    if (state.phase === 'searching') this.#takeOver(this.#routeLost, now)
  }

  /** The end of the longest lease that the thread has reported to the program, in any block. */
  get reportedUntil(): Instant {
    return Math.max(this.#options.reportedUntil, this.#failover.conn.lease.until)
  }

  get #routeLost(): ConnectionInput {
    return { kind: 'event', connection: this.#options.first, event: { kind: 'route-lost' } }
  }

  handle(input: KeepaliveInput, now: Instant): void {
    if (input.kind === 'close' || input.kind === 'stop')
      this.#end(input.kind === 'close' && this.isTaken)
    else this.#take(this.#asForFailover(input as ConnectionInput), now)
    if (this.#isOver) return
    if (now >= this.#failover.conn.lease.sessionTimeoutAt) this.#end(false)
    else if (now >= this.#pingAt) this.#ping(now)
    if (this.isTaken && !this.#isOver) this.#failover.flush(now)
  }

  /** The end of the side connection is not that of the session, unless a single node has saved that. */
  #asForFailover(input: ConnectionInput): ConnectionInput {
    if (input.kind !== 'event') return input
    const { connection, event } = input
    if (event.kind === 'report' && event.status) this.#put({ kind: 'status', status: event.status })
    const isOfSide = connection === this.#options.first
    if (event.kind === 'closed' && isOfSide && event.keptMs === undefined) {
      // An embedded session ends with its node, and the blocked program must learn why.
      if (this.#options.isEmbedded)
        this.#put({ kind: 'news', news: { kind: 'ended', end: toEnd(event) } })
      this.#put({ kind: 'hang-up', connection })
      return { kind: 'disconnected', connection, reason: event.reason }
    }
    const isRefusal = event.kind === 'refused' && event.call === OWN_CALL
    return OF_CONNECTION.includes(event.kind) || isRefusal ? input : { kind: 'tick' }
  }

  #take(input: ConnectionInput, now: Instant): void {
    const { isEmbedded } = this.#options
    const kind = input.kind === 'event' ? input.event.kind : input.kind
    const isEnd = kind === 'disconnected' || kind === 'closed'
    if (this.isTaken || this.#isOver) this.#failover.take(input, now)
    else if (isEnd && isEmbedded) this.#end(false)
    else if (isEnd || kind === 'route-lost' || (kind === 'leaving' && !isEmbedded))
      this.#takeOver(input, now)
    else this.#renew(input, now)
  }

  #renew(input: ConnectionInput, now: Instant): void {
    const { lease } = this.#failover.conn
    const event = input.kind === 'event' ? input.event : undefined
    if (input.kind === 'clock-jumped') lease.age(input.lostMs ?? Infinity, now)
    else if (event?.kind === 'opened') this.#handleEvent(event, now)
    else if (event?.kind === 'pong') this.#onRenewal(event, now)
    if (this.#maySuspect && lease.isStalled(now)) this.#takeOver({ kind: 'tick' }, now)
  }

  get #maySuspect(): boolean {
    return this.#failover.canFailOver && !this.#options.isEmbedded
  }

  #takeOver(cause: ConnectionInput, now: Instant): void {
    const failover = this.#failover
    const { conn, ledger } = failover
    const mayFailOver = conn.attached !== undefined && now < conn.lease.until // C1
    const programUntil = mayFailOver ? this.#options.takeOver(ledger) : undefined
    if (programUntil !== undefined) {
      this.isTaken = true
      failover.programUntil = Math.max(programUntil, this.#options.reportedUntil) // C2
      failover.take(cause, now)
    } else if (conn.attached !== undefined || cause.kind === 'disconnected') this.#end(false)
  }

  #onRenewal(pong: Pong, now: Instant): void {
    const { conn } = this.#failover
    const at = conn.onPong(pong, now)
    const { authorityMs, extendedMs } = pong
    if (at !== undefined) this.#followView(pong)
    if (at === undefined || authorityMs === 0) return
    this.#put({ kind: 'news', news: { kind: 'answered', at, authorityMs } })
    if (extendedMs) this.#put({ kind: 'news', news: { kind: 'extended', at, forMs: extendedMs } })
  }

  #handleEvent(event: SessionEvent, now: Instant): void {
    const { conn, ledger } = this.#failover
    if (event.kind === 'closed') this.#end(false)
    else if (event.kind === 'pong') this.#followView(event)
    else if (event.kind !== 'opened') ledger.onEvent(event, now)
    else {
      conn.lease.dropPings()
      conn.send({ kind: 'spare', call: OWN_CALL })
      this.#ping(now)
    }
  }

  /** Members come and go during a block. The status of a node without a lease does not count, so it is asked again. */
  #followView({ authorityMs, epoch = 0 }: Pong): void {
    if (authorityMs === 0) this.#epoch = undefined
    else if (epoch !== this.#epoch && (!this.isTaken || this.#failover.isServing)) {
      this.#epoch = epoch
      this.#lastQuery += 1
      this.#failover.conn.send({ kind: 'query', what: 'status', call: this.#lastQuery })
    }
  }

  #ping(now: Instant): void {
    this.#pingedAt = now
    this.#put({ kind: 'news', news: { kind: 'asked', at: now } })
    if (this.isTaken) this.#failover.ping(KEEPALIVE_CALL, now)
    else this.#failover.conn.ping(now, KEEPALIVE_CALL)
  }

  get #pingAt(): Instant {
    const { opened, lease, end } = this.#failover.conn
    const intervalMs = pingInterval(opened?.leaseMs ?? Infinity, this.#options.limits) * lease.pace
    const usual = this.#pingedAt + intervalMs
    return end === undefined ? Math.min(usual, lease.pingBy) : usual
  }

  /** Only `close` lets the nodes free the locks (C3). */
  #end(close: boolean): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#failover.end({ close, isLoss: false })
    this.#put({ kind: 'ended' })
  }

  drain(): readonly KeepaliveOutput[] {
    return this.outputs.splice(0)
  }

  deadline(): Instant | undefined {
    if (this.#isOver) return this.#failover.deadline()
    const stalledAt = this.#maySuspect ? this.#failover.conn.lease.stalledAt : undefined
    const due = this.isTaken ? this.#failover.deadline() : stalledAt
    return earliestOf(this.#pingAt, due)
  }
}
