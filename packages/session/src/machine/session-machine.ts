/**
 * The client side of a session, as a pure state machine: its calls, its locks and its lease. `Ledger` holds
 * the locks and calls, and `FailoverManager` the connections.
 *
 *     call ──> send                      the node answers each lock call with one completion,
 *                                        and each other call with one answer
 *     tick ──> ping ... pong ──> lease   locks are valid until `trustedUntil`, no longer
 *     closed | disconnected | lease expiry ──> lost, completed `lost`, ended
 *
 * Invariants:
 *
 * 1. Each call completes exactly once.
 * 2. When a session ends, every lost lock is reported before anything else. If `close` went out first, the
 *    node could grant a lock that the program still uses.
 * 3. The session refuses a call that the node could not decode: a bad frame would cost it all its locks.
 * 4. No grant is delivered without a valid lease: it waits for a pong. Otherwise a process that has stalled
 *    could read an old grant from its socket, after the node has expired the session and granted the lock
 *    again.
 */

import { type TaskWait, taskLimits } from '@holdfast/lock-engine/internal'
import { earliestOf, type Instant, type Millis } from '@holdfast/primitives'
import { callFault } from '../checks/check-call.ts'
import { type ConnectionOutput, OWN_CALL } from '../connection/types.ts'
import type { Asked, Event, LockListener, Opened } from '../contract/session-types.ts'
import { FailoverManager } from '../failover/failover.ts'
import { endedLost, endedRefused, toEnd, tooManyCalls } from '../ledger/completions.ts'
import type { Ledger } from '../ledger/ledger.ts'
import type { Sender } from '../ledger/trees.ts'
import type { SessionEnd } from '../model/end-reasons.ts'
import {
  CLIENT_LIMITS,
  type ClientLimits,
  nextPingAt,
  pingInterval,
  pingIntervalWithoutLease,
  REVOKED_MAX,
  TIMEOUT_MS_MAX,
} from '../model/limits.ts'
import type { PingReport, SessionEvent } from '../model/messages.ts'
import { Discards, type Leave } from './discards.ts'
import type {
  RoutedInput,
  RoutedOptions,
  RoutedOutput,
  SessionMachine,
  SessionMachineOptions,
} from './machine-interface.ts'
import { DelayedReleases, inUseAmong, revocationOf, withDescendants } from './revocation.ts'

/** Events that stay in order behind a grant that waits for a valid lease. */
type Parked = Event<'completion' | 'blocking' | 'lost' | 'space'>

/** The connection of a caller that has only one, and closes it by itself. */
const ONLY = 0
/** Stays empty. */
const NOTHING: RoutedOutput[] = []

/** Creates a session that waits for the event `opened` of its node. */
export function createSessionMachine(
  limits: ClientLimits = CLIENT_LIMITS,
  options: SessionMachineOptions = {},
): SessionMachine {
  // Without an offer the session never dials, and with `ONLY` it closes no connection.
  return new RoutedSession({ ...options, limits, first: ONLY }) as SessionMachine
}

/** Creates a session that opens and closes its own connections, and fails over between them. */
export function createRoutedSession(options: RoutedOptions): RoutedSession {
  return new RoutedSession(options)
}

/** A `SessionMachine` that also manages its connections. */
export class RoutedSession {
  readonly options: RoutedOptions
  readonly #put = (given: RoutedOutput): void => {
    const output = this.#discards?.filter(given) ?? given
    // Most calls have one output, and a `push` would make room for 17.
    if (this.outputs === NOTHING) this.outputs = [output]
    else this.outputs.push(output)
  }
  readonly failover: FailoverManager
  readonly ledger: Ledger
  /** Absent until the program discards a lockspace. */
  #discards: Discards | undefined
  readonly #numbers: { last: number }
  readonly #releases = new DelayedReleases()
  /** The revoked locks whose `give-up` is still due, each with the operator's reason. */
  readonly #revoked = new Map<number, string>()
  outputs: RoutedOutput[] = NOTHING
  #parked: Parked[] = []
  /** The node and the session's name there, from the first pong on. */
  opened: Opened | undefined
  /**
   * True once the node has answered a ping while holding its own lease. It ends the session if it loses that
   * lease.
   */
  #hasAuthority = false
  #epoch = 0
  ended: SessionEnd | undefined
  #lasts = false
  isLeaving = false
  /** The part of `isFailingOver` in which the session has left its node. A node that only leaves still answers. */
  isBetweenNodes = false
  isCrowded = false
  #pingAt: Instant = 0
  /** When the next ping or the session timeout is due. Calls and their answers do not change that. */
  #dueAt: Instant = 0
  #openedAt: Instant | undefined
  #lastUnlockAt: Instant = Number.NEGATIVE_INFINITY

  constructor(options: RoutedOptions) {
    const putPlain = (output: ConnectionOutput): void => {
      if (output.kind === 'send') this.#put({ kind: 'send', call: output.call })
    }
    this.options = options
    this.#numbers = options.numbers ?? { last: 0 }
    this.failover = new FailoverManager(options, {
      put: options.first === ONLY ? putPlain : this.#put,
      emit: this.#put,
      nextNumber: () => this.nextNumber(),
      handleEvent: this.#handleEvent,
      ping: (now) => this.#ping(now),
      onBroken: (detail) => this.#onBroken(detail),
    })
    this.ledger = this.failover.ledger
    this.failover.begin(options.introduction)
  }

  handle(input: RoutedInput, now: Instant): void {
    if (input.kind === 'call') this.call(input, now)
    else if (input.kind === 'heard') {
      this.failover.conn.lease.applyUpdate(input.news)
      this.#updateDueAt()
    } else if (input.kind === 'event')
      this.receive('connection' in input ? input.connection : ONLY, [input.event], now)
    else {
      this.#enter(now)
      this.#take(input, now)
      if (input.kind === 'close') this.#releases.sendDue(Infinity)
      this.#leave(now, false)
    }
  }

  /** The input of a call. */
  call(asked: Asked, now: Instant): void {
    const { failover } = this
    const { call } = asked
    const { limits } = this.options
    this.#enter(now)
    const isFull = this.ledger.callCount >= limits.pendingCallsMax
    const reason = isFull && call.kind !== 'unlock' ? tooManyCalls(limits) : callFault(call)
    const revoked = this.#revoked.size > 0 ? revocationOf(call, this.#revoked) : undefined
    if (this.ended !== undefined || revoked !== undefined) this.#put(endedLost(asked, revoked))
    else if (reason !== undefined) this.#put(endedRefused(asked, reason))
    else {
      if (call.kind === 'leave-space' && call.force === 'discard') this.#discard(call)
      if (call.kind === 'unlock') this.#lastUnlockAt = now
      failover.call(asked, now)
    }
    if (this.#parked.length > 0) this.#passParked(now)
    if (this.options.scheduler === undefined) this.#watchRoom()
    failover.shared?.leave(failover.conn, now)
    if (this.ended !== undefined) this.options.onChange?.(now)
  }

  /** The input of the events of one frame. They share one look at the deadlines, because no time passes between them. */
  receive(connection: number, events: readonly SessionEvent[], now: Instant): void {
    let isRoutine = true
    this.#enter(now)
    for (const event of events) {
      const { kind } = event
      this.failover.onEvent(connection, event, now)
      if (this.#parked.length > 0) this.#passParked(now)
      isRoutine &&= kind === 'completion' || kind === 'queued' || kind === 'blocking'
    }
    this.#leave(now, isRoutine)
  }

  #enter(now: Instant): void {
    // The replay after a take-over repeats the calls of these events.
    if (!this.failover.enter(now)) this.#parked = []
    // Check for expiry first: an input that arrives after the deadline is too late, even if it was sent in
    // time.
    if (now >= this.#dueAt || now >= this.failover.conn.lease.until) this.#checkDeadlines(now)
  }

  #leave(now: Instant, isRoutine: boolean): void {
    const { failover } = this
    this.#releases.sendDue(now)
    if (this.ended === undefined) {
      if (!isRoutine) this.#passParked(now)
      failover.flush(now)
      // A program's scheduler applies the backpressure itself.
      if (this.options.scheduler === undefined) this.#watchRoom()
    }
    if (!isRoutine) this.#updateDueAt()
    failover.shared?.leave(failover.conn, now)
    if (!isRoutine || this.ended !== undefined) this.options.onChange?.(now)
  }

  #discard(leave: Leave): void {
    this.#discards ??= new Discards(this.ledger, this.#put)
    this.#discards.add(leave)
  }

  #passParked(now: Instant): void {
    if (this.#parked.length > 0 && now < this.trustedUntil)
      for (const event of this.#parked.splice(0)) this.ledger.onEvent(event, now)
  }

  #watchRoom(): void {
    const isCrowded = this.ended === undefined && this.failover.isCrowded
    if (this.isCrowded && !isCrowded) this.#put({ kind: 'room' })
    this.isCrowded = isCrowded
  }

  #take(input: RoutedInput, now: Instant): void {
    const { kind } = input
    if ('connection' in input || kind === 'tick' || kind === 'not-dialed')
      this.failover.take(input, now)
    else if (kind === 'disconnected') this.#end({ reason: 'connection-lost', detail: input.reason })
    else if (kind === 'clock-jumped') this.#onClockJumped(input.lostMs ?? Infinity, now)
    else if (kind === 'unused') this.#releases.onUnlocked(input.lock)
    else if (kind === 'close') this.stop({ reason: 'asked' })
  }

  drain(): readonly RoutedOutput[] {
    const taken = this.outputs
    this.outputs = NOTHING
    return taken
  }

  deadline(): Instant | undefined {
    if (this.ended !== undefined)
      return earliestOf(this.failover.deadline(), this.#releases.deadline())
    if (this.#openedAt === undefined) return undefined
    const { until } = this.failover.conn.lease
    return earliestOf(
      this.ledger.heldCount > 0 ? Math.min(this.#dueAt, until) : this.#dueAt,
      this.failover.deadline(),
      this.#releases.deadline(),
    )
  }

  /** True while lost locks stay at their node, because work may still run under them. */
  get awaitsWork(): boolean {
    return this.#releases.isWaiting
  }

  nextNumber(): number {
    this.#numbers.last += 1
    return this.#numbers.last
  }

  get trustedUntil(): Instant {
    return this.ended === undefined ? this.failover.conn.lease.until : Number.NEGATIVE_INFINITY
  }

  get canGrant(): boolean {
    return this.#hasAuthority && !this.isLeaving && !this.isBetweenNodes && this.ended === undefined
  }

  get isFailingOver(): boolean {
    return this.#lasts && (this.isBetweenNodes || this.isLeaving) && this.ended === undefined
  }

  get isIdle(): boolean {
    return this.ledger.heldCount + this.ledger.callCount === 0
  }

  /** The program is in a long loop of calls, so pongs may lie unread. An expiry waits for `onUnblocked` (C8). */
  onBlocked(): void {
    this.failover.isBlocked = true
  }

  /** The sockets have been read, or the program cannot wait for that. The next input checks the lease. */
  onUnblocked(): void {
    this.failover.isBlocked = false
  }

  /** Tells the nodes which calls tasks await. An empty list says that their locks may be at that node. */
  reportTasks(waits: readonly TaskWait[], now: Instant): void {
    const { failover, ledger } = this
    const groups = Map.groupBy(waits, ({ call }) => failover.senderOf(ledger.calls.get(call)))
    const report = (sender: Sender, ping: (report: PingReport) => void): void => {
      const rest = groups.get(sender) ?? []
      do ping({ tasks: rest.splice(0, taskLimits.perMessageMax) })
      while (rest.length > 0)
    }
    report(failover.sender, (tasks) => this.#ping(now, tasks))
    for (const { sender, conn } of failover.links?.recorded ?? [])
      report(sender, (tasks) => conn.ping(now, OWN_CALL, tasks))
  }

  /** The names by which operators know the session: at its home, and at each link's node. */
  get names(): readonly string[] {
    const links = this.failover.links?.recorded ?? []
    return [this.opened, ...links.map(({ conn }) => conn.opened)].flatMap(
      (one) => one?.session ?? [],
    )
  }

  /** The name of the session at the node that holds this lock. */
  nameOf(lock: number): string | undefined {
    const sender = this.failover.senderOf(this.ledger.locks.get(lock))
    const link = this.failover.links?.recorded.find((one) => one.sender === sender)
    return (link?.conn.opened ?? this.opened)?.session
  }

  hold(lock: number, listener: LockListener): void {
    this.ledger.hold(lock, listener)
  }

  letGo(lock: number): void {
    this.ledger.letGo(lock)
  }

  #checkDeadlines(now: Instant): void {
    const { opened, lease } = this.failover.conn
    if (this.ended !== undefined || opened === undefined) return
    const isTooLate = this.ledger.heldCount > 0 && now >= lease.until
    const mayExpire = !this.failover.isBlocked // C8
    if (mayExpire && (isTooLate || now >= lease.sessionTimeoutAt))
      this.#stop(lease.expiryReason(now, pingInterval(opened.leaseMs, this.options.limits)))
    else if (now >= this.#pingDueAt()) this.#ping(now)
    else this.#updateDueAt()
  }

  #updateDueAt(): void {
    this.#dueAt = Math.min(this.failover.conn.lease.sessionTimeoutAt, this.#pingDueAt())
  }

  #pingDueAt(): Instant {
    const { end, lease } = this.failover.conn
    return end === undefined ? Math.min(this.#pingAt, lease.pingBy) : this.#pingAt
  }

  #ping(now: Instant, report?: PingReport): void {
    const { opened, lease } = this.failover.conn
    if (opened === undefined || this.ended !== undefined) return
    const { limits, wallOffsetMs } = this.options
    this.failover.ping(this.nextNumber(), now, report)
    this.#pingAt = nextPingAt(now, pingInterval(opened.leaseMs, limits) * lease.pace, wallOffsetMs)
    this.#updateDueAt()
  }

  // --- events --------------------------------------------------------------------------------------

  readonly #handleEvent = (event: SessionEvent, now: Instant): void => {
    const { kind } = event
    if (kind === 'completion' || kind === 'blocking' || kind === 'lost' || kind === 'space') {
      const isGrant = kind === 'completion' && event.outcome === 'granted'
      const mustWait = isGrant && now >= this.trustedUntil
      if (this.#parked.length === 0 && !mustWait) this.ledger.onEvent(event, now)
      else if (this.#parked.push(event) === 1) this.#ping(now)
    } else if (kind === 'pong') this.#onPong(event, now)
    else if ('call' in event) this.ledger.onEvent(event, now)
    else if (kind === 'revoking') this.#onRevoking(event, now)
    else if (kind === 'recovery') this.#put({ kind: 'recovery', recovery: event })
    else this.#onLifecycleEvent(event, now)
  }

  #onRevoking(event: Event<'revoking'>, now: Instant): void {
    const { failover } = this
    const gone = withDescendants(this.ledger, event.locks)
    const inUse = inUseAmong(this.ledger, gone)
    const locks = [...gone].slice(0, REVOKED_MAX)
    // The locks are of one tree, and so of one link.
    const user = { sender: this.ledger.locks.get(event.locks[0] ?? 0)?.sender }
    this.ledger.revokeLocks(gone, event.detail)
    for (const lock of gone) this.#revoked.set(lock, event.detail)
    this.#releases.add({
      inUse,
      until: now + TIMEOUT_MS_MAX,
      // A replay must name each lock that its `confirm` has counted.
      isPossible: () => failover.senderOf(user).sink.isServing,
      send: () => {
        for (const lock of gone) this.ledger.letGo(lock)
        for (const lock of gone) this.#revoked.delete(lock)
        failover.senderOf(user).sink.post({ kind: 'give-up', call: this.nextNumber(), locks })
      },
    })
  }

  /**
   * `failing-over` and `failed-over` come from this session's failover manager, or from a port that fails over by itself.
   */
  #onLifecycleEvent(event: SessionEvent, now: Instant): void {
    if (event.kind === 'opened') this.#onOpened(now)
    else if (event.kind === 'attached') this.#lasts = true
    else if (event.kind === 'leaving') {
      this.isLeaving = true
      this.#put({ kind: 'leaving', forMs: event.forMs })
    } else if (event.kind === 'staying') {
      this.isLeaving = false
      if (this.canGrant) this.#put({ kind: 'authority' })
    } else if (event.kind === 'failing-over') this.#onFailingOver(event, now)
    else if (event.kind === 'failed-over') this.#onFailedOver({ ...event, kind: 'opened' }, now)
    else if (event.kind === 'closed' && ['revoked', 'refused'].includes(event.reason))
      this.stop(toEnd(event))
    else if (event.kind === 'closed') this.#end(toEnd(event))
  }

  #onOpened(now: Instant): void {
    if (this.#openedAt !== undefined) return
    this.#openedAt = now
    this.#ping(now)
  }

  #onPong({ epoch = 0 }: Event<'pong'>, now: Instant): void {
    if (epoch > this.#epoch) this.#put({ kind: 'view', epoch })
    // After a pong without a lease it says so again, because the status of such a node does not count.
    this.#epoch = epoch
    const { opened } = this.failover.conn
    const isLeaseValid = now < this.trustedUntil
    if (isLeaseValid && !this.isLeaving && !this.#hasAuthority) {
      this.#hasAuthority = true
      this.#put({ kind: 'authority' })
    }
    if (this.opened === undefined && opened !== undefined) this.#put({ kind: 'ready', opened })
    this.opened ??= opened
    if (isLeaseValid) return
    this.#pingAt = Math.min(
      this.#pingAt,
      now + pingIntervalWithoutLease(now - (this.#openedAt ?? now)),
    )
  }

  #onFailingOver(event: Event<'failing-over'>, now: Instant): void {
    this.isBetweenNodes = true
    // An embedded session stays at its node, so that still leaves.
    this.isLeaving &&= this.options.isEmbedded === true
    if (this.options.offer === undefined) this.failover.conn.lease.dropPings()
    this.ledger.onEvent(event, now)
  }

  #onFailedOver(opened: Opened, now: Instant): void {
    this.isBetweenNodes = false
    this.#hasAuthority = true
    if (this.options.isEmbedded) this.isLeaving = this.failover.conn.isLeaving
    this.failover.conn.open(opened, now)
    this.opened &&= opened
    this.#put({ kind: 'rerouted', opened })
    if (this.canGrant) this.#put({ kind: 'authority' })
    this.#ping(now)
  }

  #onClockJumped(lostMs: Millis, now: Instant): void {
    const detail = 'this machine was suspended, or its clock was set forward'
    if (this.ledger.heldCount > 0 && now + lostMs >= this.trustedUntil)
      this.#stop({ reason: 'stalled', detail })
    this.failover.take({ kind: 'clock-jumped', lostMs }, now)
    this.#ping(now)
  }

  // --- the end -------------------------------------------------------------------------------------

  /** The keepalive thread may have heard of a revocation while it had the session. */
  #onBroken(detail: string): void {
    const { end } = this.failover.conn.lease
    this.#end(end?.reason === 'revoked' ? end : { reason: 'connection-lost', detail })
  }

  /** Ends a session that its node still has. Unless the program has asked for that, `close` waits for its work. */
  stop(end: SessionEnd): void {
    if (this.ended !== undefined) return
    const locks = end.reason === 'asked' ? [] : this.ledger.locks.keys()
    const revoked = end.reason === 'asked' ? [] : this.#releases.inUse
    this.#stop(end, new Set([...inUseAmong(this.ledger, locks), ...revoked]))
  }

  #stop(end: SessionEnd, inUse?: Set<number>): void {
    if (this.ended !== undefined) return
    this.failover.sendLastCalls()
    const isLoss = this.#isLoss(end)
    if (this.options.first === ONLY)
      this.failover.conn.send({ kind: 'close', call: this.nextNumber(), ...(isLoss && { isLoss }) })
    this.#end(end, inUse)
  }

  #isLoss({ reason }: SessionEnd): boolean {
    return this.ledger.heldCount > 0 && reason !== 'asked' && reason !== 'revoked'
  }

  #end(end: SessionEnd, inUse: Set<number> = new Set()): void {
    if (this.ended !== undefined) return
    const isLoss = this.#isLoss(end)
    this.ended = end
    this.isCrowded = false
    this.#parked = []
    this.failover.halt()
    this.ledger.mirror = undefined
    // The keepalive thread renews nothing for a plain unlock, so a stall after one costs the lease, whatever
    // else has failed meanwhile. Invariant: such an unlock succeeds only if it was called under the lease, so that all
    // work under its lock was protected.
    const wereUnlocksInTime = this.#lastUnlockAt < this.failover.conn.lease.until
    const hasExpired = end.reason === 'stalled' || this.failover.hasExpired
    this.ledger.endAll(end, hasExpired && end.reason !== 'revoked' && wereUnlocksInTime)
    // The nodes free the locks on `close`, so it must follow the reports of their loss.
    const send = (): void => this.failover.end({ close: this.options.first !== ONLY, isLoss })
    this.#releases.clear()
    this.#releases.add({ inUse, until: this.failover.conn.lease.until, send })
    this.#put({ kind: 'ended', end })
  }
}
