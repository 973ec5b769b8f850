/**
 * Finds the node to fail over to. A standby connection (`spare` on the wire) waits at another node without a
 * session, because a failover leaves too little time for thousands of handshakes.
 *
 *     dial ──► standby ──► attach, ping ──► pong: the session may confirm
 *       └───────────────────────┘
 */
import { earliestOf, type Instant } from '@holdfast/primitives'
import type { ClientLimits } from '../model/limits.ts'
import type { SessionEvent } from '../model/messages.ts'
import { NodeConnection } from './node-connection.ts'
import { isFit, type NodeSearch, QUICK_TRIES } from './node-search.ts'
import { type Connection, OWN_CALL, type Put } from './types.ts'

/**
 * `move`: fail over now, because the current node is failing or leaving. `spare`: keep a standby connection.
 */
export type Goal = 'move' | 'spare' | undefined

export interface NextNodeContext {
  readonly limits: ClientLimits
  readonly put: Put
  readonly search: NodeSearch
  current(): NodeConnection
  /** Sends `attach` with the next number. */
  attach(conn: NodeConnection, now: Instant): void
}

/**
 * The first candidate's timeout, as a fraction of the lease. Each further one gets longer, because the
 * program itself may be slow.
 */
const ANSWER_PART = 1 / 10
/** About how many full records the nodes reclaim in a millisecond. */
const LOCKS_PER_MS = 20

export class NextNode {
  conn: NodeConnection | undefined
  readonly #search: NodeSearch
  readonly #context: NextNodeContext
  #goal: Goal
  #state: 'new' | 'spare' | 'attaching' = 'new'
  /** The deadline for the candidate's answer. */
  #answerAt: Instant | undefined
  /** Set while the session puts off the candidate's offer. */
  confirmAt: Instant | undefined
  #timeOuts = 0
  /** Since when the ledger has not been empty at any ping. */
  #busySince: Instant | undefined

  constructor(context: NextNodeContext) {
    this.#context = context
    this.#search = context.search
  }

  get hasSpare(): boolean {
    return this.#state === 'spare' && this.conn?.lease.lastGrant !== undefined
  }

  get isMoving(): boolean {
    return this.#goal === 'move'
  }

  /** True when the quick attempts are over. */
  get isBackingOff(): boolean {
    return this.#search.of(this).failures > QUICK_TRIES
  }

  /** Takes the step that is due. */
  watch(goal: Goal, now: Instant): void {
    if (goal !== this.#goal) this.#begin(goal)
    if (now >= (this.#answerAt ?? Number.POSITIVE_INFINITY)) {
      this.#timeOuts += 1
      this.drop(now)
    }
    const { conn } = this
    if (conn === undefined) {
      if (goal && this.#search.takeDial(this, now)) this.#dial()
    } else if (goal === 'move' && this.#state !== 'attaching') this.#attach(conn, now)
    else if (goal === 'spare' && this.#state === 'new') this.#keepAsStandby(conn, now)
    else if (goal === undefined || (goal === 'spare' && this.#state === 'attaching')) this.drop(now)
  }

  /** The current connection may be half-open, and its node the only one that takes the session. */
  #dial(): void {
    const includesCurrent = this.isMoving && this.isBackingOff
    this.#context.put({ kind: 'dial', ...(includesCurrent && { includesCurrent }) })
  }

  #begin(goal: Goal): void {
    this.#goal = goal
    this.#timeOuts = 0
    this.#search.restart(this)
  }

  #attach(conn: NodeConnection, now: Instant): void {
    const { lastGrant, roundTripMs } = this.#context.current().lease
    const answerMs = Math.max(
      (lastGrant?.authorityMs ?? 0) * ANSWER_PART,
      3 * Math.max(roundTripMs, conn.lease.roundTripMs),
    )
    // Only a standby connection can have died unnoticed. A node that has just been dialed gets longer.
    const factor = 2 ** this.#timeOuts * (this.#state === 'spare' ? 1 : 3)
    this.#state = 'attaching'
    this.#answerAt = now + Math.min(this.#context.limits.openMs, 1 + answerMs * factor)
    this.#context.attach(conn, now)
  }

  #keepAsStandby(conn: NodeConnection, now: Instant): void {
    this.#state = 'spare'
    conn.send({ kind: 'spare', call: OWN_CALL })
    this.#pingStandby(conn, now)
  }

  #pingStandby(conn: NodeConnection, now: Instant): void {
    this.#answerAt = now + this.#context.limits.openMs
    conn.ping(now)
  }

  /**
   * Call this with each ping of the program. The standby connection must be pinged within its `leaseMs`, too.
   */
  onPing(now: Instant): void {
    const { conn } = this
    if (conn === undefined || !this.hasSpare || this.#answerAt !== undefined) return
    if (now >= conn.lease.ackedPingAt + (conn.opened?.leaseMs ?? 0) / 3)
      this.#pingStandby(conn, now)
  }

  /** Call this with each ping, too. */
  isWorthStandby(isEmpty: boolean, now: Instant): boolean {
    this.#busySince = isEmpty ? undefined : (this.#busySince ?? now)
    const since = this.#busySince ?? now
    // Until its node answers, the program may know no other one, and a dial would only add to the load.
    const isAnswered = this.#context.current().lease.ackedPingAt >= Math.floor(since)
    return isAnswered && now - since >= this.#context.limits.backUpAfterMs
  }

  onDialed(connection: Connection): void {
    const { limits, put } = this.#context
    this.#search.of(this).isDialing = false
    this.#state = 'new'
    this.conn = new NodeConnection(connection, limits.guardMs, put)
  }

  onNotDialed(goesOn: boolean, now: Instant): void {
    this.#search.of(this).isDialing = goesOn
    this.#search.of(this).failures = Math.max(this.#search.of(this).failures, QUICK_TRIES)
    this.#pause(now)
  }

  /** Returns true when the node has granted a lease for the newest `attach`. */
  onEvent(conn: NodeConnection, event: SessionEvent, now: Instant): boolean {
    if (event.kind === 'opened') conn.open(event, now)
    else if (event.kind === 'attached') {
      conn.attached = event
      conn.lease.withdraw()
    } else if (event.kind === 'registered') conn.lease.onRegistered()
    else if (event.kind === 'leaving' || event.kind === 'closed') this.drop(now)
    if (event.kind !== 'pong') return false

    if (conn.onPong(event, now) === undefined) return false
    this.#search.learn(conn, now)
    const notAt = this.#state === 'spare' ? this.#context.current().opened?.node : undefined
    if (!isFit(conn, { notAt })) this.drop(now)
    else if (this.#state === 'spare') {
      this.#answerAt = undefined
      this.#search.of(this).failures = 0
    }
    return this.conn?.attached !== undefined
  }

  /** A node whose own lease is about to expire must not cost the session the time to find a better one. */
  isWorthMove(next: NodeConnection, isEmpty: boolean, now: Instant): boolean {
    const { lease, end, isLeaving } = this.#context.current()
    const fullMs = lease.lastGrant?.authorityMs ?? 0
    // Without locks no deadline presses, so the session can try another node.
    const mayWait = isEmpty && this.#search.of(this).failures < QUICK_TRIES
    if (mayWait && (next.lease.lastGrant?.authorityMs ?? 0) < fullMs / 2) return false
    const isGain = end !== undefined || isLeaving || next.lease.outlasts(lease)
    return (
      isGain && isFit(next, { lease: { leftMs: Math.min(lease.baseUntil - now, fullMs), now } })
    )
  }

  /**
   * An attach is cheap, but a `confirm` makes the nodes reclaim every lock anew, which may stall the next node, too.
   * So a node that is merely suspected gets as long as that would take. Returns true while that time runs.
   */
  defers(locks: number, now: Instant): boolean {
    const { lease, end, isLeaving } = this.#context.current()
    if (end !== undefined || isLeaving) return false
    this.#answerAt = undefined
    this.confirmAt = lease.awaitRenewal(Math.floor(locks / LOCKS_PER_MS))
    return now < this.confirmAt
  }

  /** Hands the connection over to the session. */
  take(now: Instant): void {
    const { opened } = this.#context.current()
    this.#search.learn({ opened, canGrant: opened?.node === this.conn?.opened?.node }, now)
    this.#search.onEnded(this, 'route', now)
    this.#search.of(this).foundAt = now
    this.conn = undefined
    this.#answerAt = undefined
    this.confirmAt = undefined
    this.#begin(undefined)
  }

  drop(now: Instant): void {
    this.conn?.hangUp({ close: true })
    this.conn = undefined
    this.#answerAt = undefined
    this.confirmAt = undefined
    this.#pause(now)
  }

  #pause(now: Instant): void {
    const { isLeaving, end } = this.#context.current()
    const move = isLeaving && end === undefined ? 'leave' : 'move'
    this.#search.onFailed(this, this.#goal === 'move' ? move : 'spare', now)
  }

  deadline(): Instant | undefined {
    const isPaused = this.#goal !== undefined && this.conn === undefined
    return earliestOf(
      this.confirmAt ?? this.#answerAt,
      isPaused ? this.#search.dialAt(this) : undefined,
    )
  }
}
