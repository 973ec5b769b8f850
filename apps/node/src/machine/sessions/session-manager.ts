/**
 * Manages a node's sessions: opens them, answers calls that need no lock, and queues lock calls until the
 * engine accepts them. `lifetimes.ts` grants their leases and ends them.
 */

import type { EngineCall } from '@holdfast/lock-engine/internal'
import type { Instant, Millis } from '@holdfast/primitives'
import { Inbox } from '@holdfast/primitives/internal'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { type Program, refusalOf, TIMEOUT_MS_MAX } from '@holdfast/session/internal'
import { isAlone } from '../model/engine-view.ts'
import type { SessionNumber } from '../model/inputs.ts'
import { Admission, type Opening } from './admission.ts'
import { countsAfterEnd, isForEngine, isNewWork, queryError, withoutCycle } from './call-rules.ts'
import { lengthenForDrift } from './client-clocks.ts'
import { LeavingNotices } from './leaving-notices.ts'
import { Lifetimes } from './lifetimes.ts'
import type { SessionManagerContext, SessionQuery } from './manager-context.ts'
import { Pings } from './pings.ts'
import { ReplayGate, type WaitingCall } from './replay-gate.ts'
import { Revocations } from './revocations.ts'
import { RouteCalls } from './route-calls.ts'
import { type OpenSession, Sessions } from './sessions.ts'

type Introduction = Extract<SessionCall, { readonly kind: 'introduce' }>

/** A drained node keeps the locks of its sessions for as long as their programs want them. */
const DRAINED_FOR_MS: Millis = 365 * 24 * 3_600_000

export class SessionManager {
  readonly lifetimes: Lifetimes
  readonly revocations: Revocations
  readonly routeCalls: RouteCalls
  readonly notices: LeavingNotices
  readonly #context: SessionManagerContext
  readonly #sessions: Sessions
  readonly #pings: Pings
  readonly #admission: Admission

  /** Calls queued for the lock engine: round-robin across sessions, FIFO within each. */
  readonly #backlog: Inbox<WaitingCall> = new Inbox<WaitingCall>({
    // A session's end overtakes other sessions' calls, because its client may already have told others that
    // its locks are free.
    laneOf: ({ session, call }) =>
      call === undefined && !this.#backlog.has(session) ? undefined : session,
    overtakes: () => false,
  })

  readonly #gate = new ReplayGate((waiting) => this.#backlog.put(waiting))

  #isDrained = false

  constructor(context: SessionManagerContext) {
    this.#context = context
    this.#sessions = new Sessions(context.limits.sessionLeaseMs, (one) => context.engine.knows(one))
    this.lifetimes = new Lifetimes(context, this.#sessions, {
      mayGrantLease: (route, now) => this.routeCalls.mayGrantLease(route, now),
      onReplaced: (session) =>
        this.#gate.put({ session, call: { kind: 'session-replaced', session } }),
    })
    this.#admission = new Admission(context, this.#sessions, this.lifetimes, (session, now) =>
      this.#welcome(session, now),
    )
    this.#pings = new Pings(context, this.lifetimes)
    this.revocations = new Revocations({
      ...context,
      isOpen: (session) => this.#sessions.has(session),
      end: (session, detail, now) => this.lifetimes.revoke(session, detail, now),
      enqueue: (call) => this.#gate.put({ session: call.session, call }),
    })
    this.routeCalls = this.#createRouteCalls()
    this.notices = new LeavingNotices({
      lasts: (session) => this.#canFailOver(session),
      isReady: (session, now) =>
        !context.awaitsSessions() && (!this.#canFailOver(session) || context.mayFailOver(now)),
      notify: (session, now) =>
        this.notify(session, { kind: 'leaving', forMs: this.#leavesIn(now) ?? 0 }, now),
    })
  }

  #canFailOver(session: SessionNumber): boolean {
    return this.isRemote(session) && this.#context.routes.table.get(session) !== undefined
  }

  #createRouteCalls(): RouteCalls {
    const { self, membership, saves, outbox, authorityMs, onServing, awaitsSessions } =
      this.#context
    return new RouteCalls({
      ...this.#context,
      gate: this.#gate,
      facts: ({ isEmbedded }) => ({
        saves: saves && !isEmbedded,
        hasOthers: !isAlone(membership.view, self),
      }),
      takesSessions: (now) =>
        authorityMs(now) > 0 && (this.#leavesIn(now) === undefined || awaitsSessions()),
      takesLink: (host) =>
        this.hasRoomForLinks &&
        membership.view?.members.find(({ node }) => node === self)?.incarnation === host,
      onOwnClock: (ms) => lengthenForDrift(Math.min(ms, TIMEOUT_MS_MAX), this.#context.rho()),
      promiseMs: () => membership.timing.promiseMs,
      onAttachRefused: (id, now) => this.lifetimes.onAttachRefused(id, now),
      onServing: ({ id }) => onServing(id),
      notify: (session, event) => this.#sessions.has(session) && outbox.notify(session, event),
      end: (session, reason, detail, now) => this.lifetimes.endByNode(session, reason, now, detail),
      enqueue: (call) => this.#gate.put({ session: call.session, call }),
    })
  }

  open(opening: Opening, now: Instant): void {
    this.#admission.open(opening, now)
  }

  /** The keepalive thread fails over if the program blocks. */
  onRouteLost(session: SessionNumber): void {
    for (const one of [session, this.#sessions.get(session)?.side ?? 0])
      if (this.#sessions.has(one)) this.#context.outbox.notify(one, { kind: 'route-lost' })
  }

  #welcome(session: SessionNumber, now: Instant): void {
    const { self, limits, outbox } = this.#context
    const leaseMs = limits.sessionLeaseMs
    outbox.notify(session, { kind: 'opened', session: `${self}/${session}`, leaseMs, node: self })
    const forMs = this.#leavesIn(now)
    if (forMs === undefined) return
    if (this.#context.awaitsSessions()) this.notices.begin([session], now)
    else outbox.notify(session, { kind: 'leaving', forMs })
  }

  /** Tells all sessions that the node leaves. */
  leave(now: Instant): void {
    this.notices.begin(this.#sessions.numbers(), now)
  }

  isRemote(session: SessionNumber): boolean {
    return this.#sessions.get(session)?.isEmbedded === false
  }

  /** True while an operator has drained this node. */
  get isDrained(): boolean {
    return this.#isDrained
  }

  /**
   * Starts or ends the draining. A drained node grants its sessions no new locks, so their programs use other
   * nodes.
   */
  setDrained(isDrained: boolean, now: Instant): void {
    if (isDrained === this.#isDrained) return
    this.#isDrained = isDrained
    if (isDrained) this.leave(now)
    else this.#resume(now)
  }

  /** A client of 0.5.0 cannot hear `staying`. So the sessions without locks end, and their programs connect again. */
  #resume(now: Instant): void {
    const { engine, routes, outbox } = this.#context
    if (this.#leavesIn(now) !== undefined) return
    this.notices.end()
    for (const { session, isEmbedded, isSide } of [...this.#sessions.values()]) {
      const isInUse = engine.sizeOf(session) > 0 || routes.table.get(session)?.links.length
      const detail = 'the node takes new locks again: connect anew'
      if (isInUse || isEmbedded || isSide) outbox.notify(session, { kind: 'staying' })
      else this.lifetimes.endByNode(session, 'node-stopped', now, detail)
    }
  }

  #leavesIn(now: Instant): Millis | undefined {
    return this.#context.leavesIn(now) ?? (this.#isDrained ? DRAINED_FOR_MS : undefined)
  }

  call(session: SessionNumber, call: SessionCall, now: Instant): void {
    const open = this.#sessions.heard(session, now)
    if (call.kind === 'close') this.lifetimes.close(session, now, call.isLoss)
    if (open === undefined || !this.#admission.admits(open, call, now)) return
    switch (call.kind) {
      case 'ping':
        this.#context.outbox.notify(session, this.#pings.answer(open, call, now))
        break
      // The gateway answers `reopen`.
      case 'reopen':
      case 'close':
        break
      case 'ticket':
      case 'spare':
      case 'link':
      case 'attach':
      case 'confirm':
      case 'reclaim':
      case 'reclaims-end':
        this.routeCalls.take(open, call, now)
        break
      case 'introduce':
        this.#introduce(session, call)
        break
      case 'query':
        this.#query(session, call, now)
        break
      case 'order':
      case 'revoke':
        this.#context.order(session, call, now)
        break
      case 'reserve':
      case 'unreserve':
        this.#context.reserve(session, call, now)
        break
      case 'save':
        this.#answerSave(session, call.call, now)
        break
      case 'give-up':
        this.routeCalls.onGivenUp(session, call.locks)
        if (this.routeCalls.takesCalls(session, now)) this.#gate.put({ session, call })
        break
      default:
        open.hasCalled = true
        this.#lockCall(session, call, now)
    }
  }

  /** True when the node takes new locks, and no call waits. A node that shuts down must notice its last unlock. */
  isServing(now: Instant): boolean {
    return (
      this.#backlog.size === 0 && this.#leavesIn(now) === undefined && !this.#context.hasSaved()
    )
  }

  /** Notes a call of the session. Returns it, unless it has ended or is failing over (Q3). */
  heardWhileServing(session: SessionNumber, now: Instant): OpenSession | undefined {
    const open = this.#sessions.heard(session, now)
    const phase = this.#context.routes.table.get(session)?.phase ?? 'serving'
    const isServed = open?.refusal === undefined && phase === 'serving'
    return isServed && !this.#gate.isClosed(session) ? open : undefined
  }

  /** The response to a call that fits a short turn (Q1). Call this only while `isServing`. */
  answerNow(open: OpenSession, call: SessionCall, now: Instant): SessionEvent | undefined {
    if (call.kind === 'ping' && this.#pings.isPlain(open, call, now))
      return this.#pings.answer(open, call, now)
    if (call.kind !== 'request' && call.kind !== 'unlock') return undefined
    open.hasCalled = true
    return this.#context.engine.completeNow(open.session, call, now)
  }

  /** Tells a client of 0.5.0 whether its locks would survive a crash of this node. It changes nothing. */
  #answerSave(session: SessionNumber, call: number, now: Instant): void {
    const { routes, isSaved } = this.#context
    const route = routes.table.get(session)
    const lasts = route && (isSaved(route.id) || routes.registrations.of(route)?.isComplete)
    const refusal = refusalOf({ call }, 'this session has no session timeout')
    this.notify(session, lasts ? { kind: 'saved', call, keptMs: 0 } : refusal, now)
  }

  /** Queues the release of an ended session's locks behind its pending calls. */
  free(session: SessionNumber): void {
    this.#gate.put({ session, call: undefined })
  }

  /** By rising number. */
  openSessions(): Iterable<OpenSession> {
    return this.#sessions.values()
  }

  /** False for a side connection, a link, or an unconfirmed route. */
  isListed(open: OpenSession): boolean {
    return this.#context.routes.table.get(open.session)?.home === undefined && this.#isInUse(open)
  }

  #isInUse({ session, isSide, refusal }: OpenSession): boolean {
    if (refusal !== undefined) return false
    return !isSide && this.#context.routes.table.get(session)?.phase !== 'attached'
  }

  /** The sessions whose `idOf` has this prefix. Includes disconnected ones, which may be failing over. */
  findById(id: string): readonly SessionNumber[] {
    const open = [...this.#sessions.values()].filter((one) => this.#isInUse(one))
    const ended = [...this.#context.routes.table.all()].filter(({ phase }) => phase !== 'replaced')
    const found = [...open, ...ended].filter((one) => one.id?.startsWith(id))
    return found.map(({ session }) => session)
  }

  /** The id by which operators know an open session, or an ended one whose route is still there. */
  idOf(session: SessionNumber): string | undefined {
    return (this.#sessions.get(session) ?? this.#context.routes.table.get(session))?.id
  }

  /** True while there is enough session capacity that links cannot displace other clients. */
  get hasRoomForLinks(): boolean {
    return this.#sessions.size < this.#context.limits.sessionsMax / 2
  }

  get(session: SessionNumber): OpenSession | undefined {
    return this.#sessions.get(session)
  }

  programOf(session: SessionNumber): Program | undefined {
    return this.#sessions.programOf(session)
  }

  /** Records the program of a session from a previous incarnation or a departed node, for lock listings. */
  remember(session: SessionNumber, program: Program): void {
    this.#sessions.remember(session, program)
  }

  notify(session: SessionNumber, event: SessionEvent, now: Instant): void {
    const open = this.#sessions.get(session)
    if (open === undefined) return
    this.#context.outbox.notify(
      session,
      open.program.user === undefined ? withoutCycle(event) : event,
    )
    if (event.kind === 'completion' && event.outcome === 'granted')
      this.lifetimes.onGrant(session, now)
  }

  /** True when no call and no end of a session waits for the lock engine. */
  isBacklogEmpty(now: Instant): boolean {
    for (const session of this.lifetimes.takeDue(now)) {
      if (this.#context.routes.onLeaseEnded(session)) this.free(session)
    }
    return this.#backlog.size === 0
  }

  /** Passes the next queued call to the lock engine. Returns false if there is none. */
  giveNext(now: Instant): boolean {
    const next = this.isBacklogEmpty(now) ? undefined : this.#backlog.take()
    if (next === undefined) return false
    const { session, call } = next
    this.#gate.passNext(session)
    const { engine, routes } = this.#context
    if (call === undefined) {
      const route = routes.table.get(session)
      if (route !== undefined) this.lifetimes.reportLoss(route)
      engine.handle({ kind: 'session-closed', session }, now)
      routes.onFreed(session)
    } else if (call.kind === 'give-up') this.revocations.onGivenUp(session, call, now)
    else if (!('call' in call)) engine.handle(call, now)
    else if (this.#sessions.has(session) || countsAfterEnd(call))
      this.#context.execute(session, call, now)
    return true
  }

  /** True when no call waits, and no ended session still has locks. */
  get isQuiet(): boolean {
    return this.lifetimes.endingCount + this.#backlog.size === 0 && !this.#context.routes.isEnding
  }

  /** True when no program relies on this node any more. */
  get isDeserted(): boolean {
    return this.#sessions.size === 0 && this.lifetimes.endingCount === 0
  }

  get count(): number {
    return [...this.#sessions.values()].filter((open) => this.isListed(open)).length
  }

  /** Merges the client's self-description into its connection metadata. */
  #introduce(session: SessionNumber, { kind: _, call: __, ...program }: Introduction): void {
    const known = this.#sessions.get(session)
    if (known !== undefined) known.program = { ...known.program, ...program }
  }

  #query(session: SessionNumber, query: SessionQuery, now: Instant): void {
    const error = queryError(query)
    const mayAct = this.#context.authorityMs(now) > 0
    if (error !== undefined) this.#context.outbox.notify(session, refusalOf(query, error))
    else if (isForEngine(query, mayAct)) this.#lockCall(session, query, now)
    else this.#context.answer(session, query, now)
  }

  #lockCall(session: SessionNumber, call: EngineCall, now: Instant): void {
    const { self, outbox } = this.#context
    const isTooLate = this.#context.hasSaved() && call.kind !== 'query'
    const isUnwelcome =
      isNewWork(call) && this.#leavesIn(now) !== undefined && !this.notices.isServed(session, now)
    if (!this.routeCalls.takesCalls(session, now)) {
      outbox.notify(session, refusalOf(call, 'the session is failing over: wait for `resumed`'))
    } else if (isTooLate && this.#context.routes.table.get(session) !== undefined) return
    else if (isTooLate || isUnwelcome) {
      const state = this.#isDrained ? 'drained' : 'leaving the cluster'
      const reason = `node ${self} is ${state}: connect to another node`
      outbox.notify(session, refusalOf(call, reason, 'leaving'))
    } else if (
      this.#context.takesCalls() &&
      this.isBacklogEmpty(now) &&
      !this.#gate.isClosed(session)
    ) {
      this.#context.execute(session, call, now)
    } else this.#addToBacklog({ session, call }, now)
  }

  /**
   * Queues a call for the engine. `heldCallsMax` applies only while the node has no lease or is under memory
   * pressure. It spares administrators, and replays, in which a refusal would cost locks.
   */
  #addToBacklog(waiting: WaitingCall & { readonly call: EngineCall }, now: Instant): void {
    const { self, limits, engine, outbox, routes } = this.#context
    const isLimited = this.#context.authorityMs(now) === 0 || engine.memoryFault !== undefined
    const isSpared =
      routes.table.get(waiting.session)?.phase === 'replaying' ||
      this.#sessions.get(waiting.session)?.isAdmin === true
    if (!isLimited || isSpared || this.#backlog.size < limits.heldCallsMax) {
      this.#gate.put(waiting)
    } else {
      const reason = `node ${self} cannot act now and ${limits.heldCallsMax} calls wait: try again later`
      outbox.notify(waiting.session, refusalOf(waiting.call, reason))
    }
  }
}
