/**
 * The sessions of a node: opens and closes them, answers calls that need no lock, and keeps lock calls until
 * the lock engine can take them.
 *
 * Each pong promises a program that its locks stay for a stated time. So when the node ends a session, the locks stay
 * until the program has confirmed the end, or the last promise has expired. A program that has not heard of the end
 * stops trusting its locks before that, on any clock.
 */

import type { EngineCall, LockEngine } from '@holdfast/lock-engine'
import type { Membership } from '@holdfast/membership'
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import { earliestOf, Inbox } from '@holdfast/primitives'
import type { Program, SessionCall, SessionEvent } from '@holdfast/session'
import { refusalOf } from '@holdfast/session'
import { isAlone } from '../engine-view.ts'
import type { NodeInput, SessionNumber } from '../inputs.ts'
import type { NodeLimits } from '../options.ts'
import type { Outbox } from '../outbox.ts'
import type { Routes } from '../routes/routes.ts'
import { countsAfterEnd, isForEngine, isNewWork, queryFault } from './call-rules.ts'
import { shortenForDrift } from './client-clocks.ts'
import { Endings } from './endings.ts'
import { LeavingNotices } from './leaving-notices.ts'
import { Promises } from './promises.ts'
import { type GiveUp, type OrphanRevoked, Revocations } from './revocations.ts'
import { RouteCalls, type RouteInput } from './route-calls.ts'
import { type OpenSession, Sessions } from './sessions.ts'

export type SessionQuery = Extract<SessionCall, { readonly kind: 'query' }>
/** The calls with which an operator changes something. */
export type SessionOrder = Extract<SessionCall, { readonly kind: 'order' | 'revoke' }>
type Ping = Extract<SessionCall, { readonly kind: 'ping' }>
type Introduction = Extract<SessionCall, { readonly kind: 'introduce' }>
export type CloseReason = Extract<SessionEvent, { readonly kind: 'closed' }>['reason']

/** The parts of the node that the desk uses. */
export interface SessionDeskContext {
  readonly self: NodeName
  readonly limits: NodeLimits
  readonly engine: LockEngine
  readonly outbox: Outbox
  /** True when the lock engine may get a call now. */
  takesCalls(): boolean
  /** How long the node may still act, in ms; 0 when it may not. `isMoving`: for a session whose locks move. */
  authorityMs(now: Instant, isMoving?: boolean): number
  /** The same for a session that can move. The grace and the list of a node that is alone add to it. */
  promiseTo(id: string, now: Instant): Millis
  readonly routes: Routes
  readonly membership: Membership
  readonly idOf: ((secret: string) => string) | undefined
  /** False while a leaving node should first hand its trees over, so that no replay keeps them closed. */
  mayMove(now: Instant): boolean
  onServing(id: string): void
  /** The program has let go of all its locks. */
  onGivenUp(id: string): void
  /** How much the rate of any clock may differ from real time, as the cluster has agreed. */
  rho(): number
  /** How long a leaving node keeps the locks of its sessions, in ms. `undefined` while it stays. */
  leavesIn(now: Instant): Millis | undefined

  /** True for a node that may save locks for its next start. */
  readonly saves: boolean
  /** Puts the session on the list of a node that is alone. `onEnd` gets true when the disk has it. */
  save(id: string, onEnd: (isSaved: boolean, now: Instant) => void, now: Instant): void
  /** True while the disk writes the locks of a leaving node. */
  isSaving(): boolean
  /** True after that write. The next start would undo each later change of a lock. */
  hasSaved(): boolean
  answer(session: SessionNumber, query: SessionQuery, now: Instant): void
  /** Carries out an operator's order, and answers the session. */
  order(session: SessionNumber, order: SessionOrder, now: Instant): void
}

/** A drained node keeps the locks of its sessions for as long as their programs want them. */
const DRAINED_FOR_MS: Millis = 365 * 24 * 3_600_000

/** A call for the lock engine. Without a `call` it stands for the end of the session. */
interface WaitingCall {
  readonly session: SessionNumber
  readonly call: EngineCall | GiveUp | OrphanRevoked | RouteInput | undefined
}

type Opening = Extract<NodeInput, { readonly kind: 'session-opened' }>

export class SessionDesk {
  readonly revocations: Revocations
  readonly routeCalls: RouteCalls
  readonly notices: LeavingNotices
  readonly #context: SessionDeskContext
  readonly #sessions: Sessions
  readonly #endings = new Endings((session) =>
    this.#context.outbox.tell(session, { kind: 'closed', reason: 'continued' }),
  )
  /** The calls that wait for the lock engine. Sessions take turns, and each keeps its order. */
  readonly #backlog: Inbox<WaitingCall> = new Inbox<WaitingCall>({
    // The end of a session passes other sessions' calls, because its program may have told others that its locks are free.
    laneOf: ({ session, call }) =>
      call === undefined && !this.#backlog.has(session) ? undefined : session,
    overtakes: () => false,
  })
  readonly #promises = new Promises()
  #isDrained = false

  constructor(context: SessionDeskContext) {
    this.#context = context
    this.#sessions = new Sessions(context.limits.sessionLeaseMs, (one) => context.engine.knows(one))
    this.revocations = new Revocations({
      ...context,
      isOpen: (session) => this.#sessions.has(session),
      end: (session, detail, now) => this.revoke(session, detail, now),
      enqueue: (call) => this.#backlog.put({ session: call.session, call }),
    })
    this.routeCalls = this.#createRouteCalls()
    this.notices = new LeavingNotices({
      lasts: (session) => context.routes.table.get(session) !== undefined,
      isReady: (session, now) =>
        context.routes.table.get(session) === undefined
          ? !this.#wouldGiveUp(session)
          : context.mayMove(now),
      tell: (session, now) =>
        this.tell(session, { kind: 'leaving', forMs: this.#leavesIn(now) ?? 0 }, now),
    })
  }

  /** A client of version 1 gives its locks up at `leaving`, because no node continues its session. */
  #wouldGiveUp(session: SessionNumber): boolean {
    const { routes, engine } = this.#context
    return (
      routes.calm.speaks && this.#sessions.get(session)?.hasHeirs === true && engine.holds(session)
    )
  }

  /** Call this with each view. Routes need version 2 of the protocol, and backups need version 1. */
  endMisfits(now: Instant): void {
    const { routes } = this.#context
    for (const { session, hasBackups = false } of [...this.#sessions.values()]) {
      if (routes.calm.speaks ? !hasBackups : routes.table.get(session) === undefined) continue
      this.#onGivenUp(session)
      this.#endByNode(session, 'refused', now, 'the cluster speaks another version: connect anew')
    }
  }

  #createRouteCalls(): RouteCalls {
    const { self, membership, saves, outbox, authorityMs, onServing } = this.#context
    return new RouteCalls({
      ...this.#context,
      facts: ({ isEmbedded }) => ({
        saves: saves && !isEmbedded,
        hasOthers: !isAlone(membership.view, self),
      }),
      takesSessions: (now) => authorityMs(now) > 0 && this.#leavesIn(now) === undefined,
      promiseMs: () => membership.timing.promiseMs,
      onServing: ({ id }) => onServing(id),
      tell: (session, event) => this.#sessions.has(session) && outbox.tell(session, event),
      end: (session, reason, detail, now) => this.#endByNode(session, reason, now, detail),
      enqueue: (call) => this.#backlog.put({ session: call.session, call }),
    })
  }

  open({ session, label, from, login, isEmbedded = false }: Opening, now: Instant): void {
    const { self, limits, engine, outbox } = this.#context
    const isFull = this.#sessions.size + this.#endings.size >= limits.sessionsMax
    const full = `node ${self} serves ${limits.sessionsMax} sessions already`
    const detail = isFull ? full : engine.memoryFault
    if (detail !== undefined) {
      outbox.tell(session, { kind: 'closed', reason: 'refused', detail })
      return
    }
    // The client chooses the label, and other nodes accept only 64 characters of it.
    const program = { name: label.slice(0, 64), ...(from === undefined ? {} : { from }), ...login }
    this.#sessions.open({ session, program, isEmbedded }, now)
    engine.handle({ kind: 'session-opened', session, label }, now)
    const leaseMs = limits.sessionLeaseMs
    const opened = { kind: 'opened', session: `${self}/${session}`, leaseMs, node: self } as const
    outbox.tell(session, opened)
    const forMs = this.#leavesIn(now)
    if (forMs !== undefined) outbox.tell(session, { kind: 'leaving', forMs })
  }

  /** Tells all sessions that the node leaves. */
  leave(now: Instant): void {
    this.notices.begin(this.#sessions.numbers(), now)
  }

  /** True while an operator keeps new work from this node. */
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
    else this.#endIdleSessions(now)
  }

  /**
   * Ends the sessions without locks that were told to use another node, so that their programs can connect again.
   */
  #endIdleSessions(now: Instant): void {
    const { engine } = this.#context
    if (this.#leavesIn(now) === undefined) this.notices.end()
    for (const session of this.#sessions.numbers()) {
      const isIdle = !engine.holds(session) && engine.countsOf(session).waiting === 0
      const detail = 'the node takes new locks again: connect anew'
      if (isIdle) this.#endByNode(session, 'node-stopped', now, detail)
    }
  }

  #leavesIn(now: Instant): Millis | undefined {
    return this.#context.leavesIn(now) ?? (this.#isDrained ? DRAINED_FOR_MS : undefined)
  }

  call(session: SessionNumber, call: SessionCall, now: Instant): void {
    const open = this.#sessions.heard(session, now)
    if (call.kind === 'close') this.#onGivenUp(session)
    if (call.kind === 'ping') this.#pong(session, call, now)
    if (open === undefined) {
      if (call.kind === 'close') this.#endings.closed(session)
      return
    }
    switch (call.kind) {
      case 'ping':
        break
      case 'close':
        this.#close(session, now)
        break
      case 'ticket':
      case 'spare':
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
      case 'save':
        this.#save(session, call.call, now)
        break
      case 'give-up':
        if (this.routeCalls.takesCalls(session, now)) this.#backlog.put({ session, call })
        break
      case 'continue':
        open.hasBackups = call.locks !== undefined && !this.#context.routes.calm.speaks
        if (this.#context.routes.calm.speaks)
          this.tell(session, { kind: 'continued', call: call.call, isKnown: false }, now)
        else this.#lockCall(session, call, now)
        break
      default:
        open.hasCalled = true
        this.#lockCall(session, call, now)
    }
  }

  #pong(session: SessionNumber, { call, sent }: Ping, now: Instant): void {
    const isOpen = this.#sessions.has(session)
    const trustedMs = this.#promise(session, now)
    if (!isOpen && !this.#endings.prolong(session, trustedMs, now)) return
    this.#context.outbox.tell(session, {
      kind: 'pong',
      call,
      sent,
      authorityMs: this.forClients(trustedMs),
    })
  }

  /** Promises the session as much as the node can. Returns the length. */
  #promise(session: SessionNumber, now: Instant): Millis {
    const { limits, routes, authorityMs, promiseTo } = this.#context
    const [open, route] = [this.#sessions.get(session), routes.table.get(session)]
    if (route !== undefined && (open === undefined || !this.routeCalls.mayPromise(route, now)))
      return 0
    const mayActMs =
      route === undefined ? authorityMs(now, open === undefined) : promiseTo(route.id, now)
    const trustedMs = Math.min(
      mayActMs,
      open?.outliveMs || Number.POSITIVE_INFINITY,
      limits.sessionLeaseMs,
    )
    if (open !== undefined && trustedMs > 0) this.#promises.make(session, now + trustedMs)
    return trustedMs
  }

  /** After a crash the next start grants nothing for a promise. So a save is of use only when programs can wait twice as long. */
  #save(session: SessionNumber, call: number, now: Instant): void {
    const { self, routes, membership, save } = this.#context
    const onEnd = (isSaved: boolean, at: Instant): void => {
      const keptMs = isSaved ? this.#promise(session, at) : 0
      const isEnough = keptMs >= 2 * membership.timing.promiseMs
      const refusal = refusalOf({ call }, `node ${self} cannot save this session now`)
      this.tell(
        session,
        isEnough ? { kind: 'saved', call, keptMs: this.forClients(keptMs) } : refusal,
        at,
      )
    }
    const id = routes.table.get(session)?.id
    if (id === undefined) onEnd(false, now)
    else save(id, onEnd, now)
  }

  #onGivenUp(session: SessionNumber): void {
    const route = this.#context.routes.table.get(session)
    if (route?.phase !== 'serving') return
    route.isGivenUp = true
    this.#context.onGivenUp(route.id)
  }

  /** A higher route of the session has been confirmed. The engine forgets its locks, and frees none before the roll call. */
  replace(session: SessionNumber): void {
    if (this.#sessions.end(session))
      this.#context.outbox.tell(session, { kind: 'closed', reason: 'continued' })
    this.#promises.forget(session)
    this.#endings.forget(session)
    this.#backlog.put({ session, call: { kind: 'session-replaced', session } })
  }

  /** Frees the locks of a session that has ended, behind its calls. */
  free(session: SessionNumber): void {
    this.#backlog.put({ session, call: undefined })
  }

  /** Ends a session for good. No other node takes it afterwards. */
  revoke(session: SessionNumber, detail: string, now: Instant): void {
    const { routes } = this.#context
    const id = routes.table.get(session)?.id
    if (id !== undefined && routes.banOf(id) === undefined) routes.ban(id, detail)
    if (this.#sessions.has(session)) this.#endByNode(session, 'revoked', now, detail)
  }

  /**
   * Handles the end of a connection. Either its program has ended, and trusts no lock of the session.
   * Or the program may live on and continue the session. Then the locks stay for as long as it may trust
   * them.
   */
  gone(session: SessionNumber, now: Instant): void {
    const open = this.#sessions.get(session)
    // The client may trust an unfinished route, and may not know that its connection has ended.
    const isMoving = (this.#context.routes.table.get(session)?.phase ?? 'serving') !== 'serving'
    const outlives = open === undefined || open.outliveMs > 0 || isMoving
    if (!outlives) this.#onGivenUp(session)
    const until = outlives ? this.#promises.until(session) : now
    if (this.#sessions.end(session)) this.#freeAt(session, until ?? now, outlives)
    this.#endings.gone(session)
  }

  /** Another session continues this one, and takes its locks one by one. Only pings get an answer meanwhile. */
  continued(session: SessionNumber, now: Instant): void {
    if (!this.#sessions.end(session)) return
    this.#freeAt(session, this.#promises.until(session) ?? now, true)
    this.#endings.beginMove(session, now)
    this.#context.outbox.tell(session, { kind: 'moving' })
  }

  /** True while locks move to sessions that continue those of this node. */
  get hasMovingLocks(): boolean {
    return this.#endings.isAnyMoving || this.#context.routes.table.unfinished.size > 0
  }

  /** The other session has all locks of this one. */
  taken(session: SessionNumber): void {
    this.#endings.taken(session)
  }

  /** By rising number. */
  openSessions(): Iterable<OpenSession> {
    return this.#sessions.values()
  }

  /** False for a spare connection, and for a route that its client has not confirmed. */
  isListed({ session, isSpare }: OpenSession): boolean {
    return !isSpare && this.#context.routes.table.get(session)?.phase !== 'attached'
  }

  /** The session whose id begins so. One that has lost its connection counts, too, because it may be moving. */
  findById(id: string): SessionNumber | undefined {
    const open = [...this.#sessions.values()].filter((one) => this.isListed(one))
    const ended = [...this.#context.routes.table.all()].filter(({ phase }) => phase !== 'replaced')
    return [...open, ...ended].find((one) => one.id?.startsWith(id))?.session
  }

  /** The id of an open session, or of an ended one whose route is still there. */
  idOf(session: SessionNumber): string | undefined {
    return this.#sessions.get(session)?.id ?? this.#context.routes.table.get(session)?.id
  }

  get(session: SessionNumber): OpenSession | undefined {
    return this.#sessions.get(session)
  }

  programOf(session: SessionNumber): Program | undefined {
    return this.#sessions.programOf(session)
  }

  closeAll(reason: CloseReason, now: Instant): void {
    for (const session of this.#sessions.numbers()) this.#endByNode(session, reason, now)
    this.#endings.endMoves()
  }

  /**
   * Ends the sessions of a node that is alone. The next start keeps the `saved` ones for `forMs`. The node waits only
   * for the promises to other holders, so that it stops soon.
   */
  closeAlone(saved: readonly SessionNumber[], forMs: Millis, now: Instant): void {
    const { engine, outbox } = this.#context
    const end = (session: SessionNumber, until: Instant, more = {}): void => {
      if (!this.#sessions.end(session)) return
      outbox.tell(session, { kind: 'closed', reason: 'node-stopped', ...more })
      this.#freeAt(session, until, true)
    }
    const kept = { keptMs: this.forClients(forMs) }
    for (const one of saved) end(one, this.#promises.until(one) ?? now, kept)
    this.#endings.shorten(saved, forMs) // The next start covers only `forMs` of each last promise.
    for (const one of this.#sessions.numbers()) if (!engine.holds(one)) end(one, now)
    this.closeAll('node-stopped', now)
  }

  forClients(length: Millis): Millis {
    return shortenForDrift(length, this.#context.rho())
  }

  /** Notes the program of a session that was on an earlier start, or on a node that has left, for lists of locks. */
  remember(session: SessionNumber, program: Program): void {
    this.#sessions.remember(session, program)
  }

  expire(now: Instant): void {
    this.#endings.pass(now)
    for (const session of this.#promises.pass(now)) this.#endIfHolding(session, now)
    for (const session of this.#sessions.expired(now)) {
      this.#endByNode(session, 'session-expired', now)
    }
  }

  /** Ends a session with locks whose last promise has expired. Its program does not trust them any more. */
  #endIfHolding(session: SessionNumber, now: Instant): void {
    const { engine, routes } = this.#context
    const isMoving = (routes.table.get(session)?.phase ?? 'serving') !== 'serving'
    if (!(isMoving || engine.holds(session)) || !this.#sessions.has(session)) return
    this.#endByNode(session, 'session-expired', now)
  }

  tell(session: SessionNumber, event: SessionEvent, now: Instant): void {
    if (!this.#sessions.has(session)) return
    this.#context.outbox.tell(session, event)
    const isGrant = event.kind === 'completion' && event.outcome === 'granted'
    if (isGrant && this.#promises.isOver(session) && this.#isSilent(session, now)) {
      this.#endIfHolding(session, now)
    }
  }

  /** True after a quarter of the lease without a call. A living client pings more often. */
  #isSilent(session: SessionNumber, now: Instant): boolean {
    return (
      now - (this.#sessions.get(session)?.heardAt ?? now) > this.#context.limits.sessionLeaseMs / 4
    )
  }

  /** True when no call and no end of a session waits for the lock engine. */
  isBacklogEmpty(now: Instant): boolean {
    this.#endings.pass(now)
    for (const session of this.#endings.takeDue()) {
      if (this.#context.routes.onPromiseOver(session)) this.free(session)
    }
    return this.#backlog.size === 0
  }

  /** Gives the lock engine the next call that had to wait. Returns false when there is none. */
  giveNext(now: Instant): boolean {
    const next = this.isBacklogEmpty(now) ? undefined : this.#backlog.take()
    if (next === undefined) return false
    const { session, call } = next
    const { engine, routes } = this.#context
    if (call === undefined) {
      this.#countLost(session, routes.table.get(session)?.endedFor)
      engine.handle({ kind: 'session-closed', session }, now)
      routes.onFreed(session)
    } else if (call.kind === 'give-up') this.revocations.onGivenUp(session, call, now)
    else if (!('call' in call)) engine.handle(call, now)
    else if (this.#sessions.has(session) || countsAfterEnd(call))
      engine.handle({ kind: 'call', session, call }, now)
    return true
  }

  /** True when no call waits, and no ended session still has locks. */
  get isQuiet(): boolean {
    return this.#endings.size + this.#backlog.size === 0 && !this.#context.routes.isEnding
  }

  get count(): number {
    return [...this.#sessions.values()].filter((open) => this.isListed(open)).length
  }
  deadline(): Instant | undefined {
    return earliestOf(
      this.#sessions.deadline(),
      this.#promises.deadline(),
      this.#endings.deadline(),
    )
  }

  #close(session: SessionNumber, now: Instant): void {
    if (!this.#sessions.end(session)) return
    this.#context.outbox.tell(session, { kind: 'closed', reason: 'asked' })
    this.#freeAt(session, now, false)
  }

  #endByNode(session: SessionNumber, reason: CloseReason, now: Instant, detail?: string): void {
    // The client of a route goes on elsewhere, so the end of this connection will not be that of its program.
    const outlives =
      (this.#sessions.get(session)?.outliveMs ?? 0) > 0 ||
      this.#context.routes.table.get(session) !== undefined
    const words = detail === undefined ? {} : { detail }
    // The locks of a route are lost only if no other route has taken them by the time that they are freed.
    const route = this.#context.routes.table.get(session)
    if (route === undefined) this.#countLost(session, reason)
    else route.endedFor = reason
    this.#sessions.end(session)
    this.#context.outbox.tell(session, { kind: 'closed', reason, ...words })
    this.#freeAt(session, this.#promises.until(session) ?? now, outlives)
  }

  #countLost(session: SessionNumber, why: CloseReason | undefined): void {
    const { held: count } = this.#context.engine.countsOf(session)
    if (why !== undefined && count > 0)
      this.#context.outbox.observe({ kind: 'locks-lost', why, count })
  }

  #freeAt(session: SessionNumber, at: Instant, outlives: boolean): void {
    this.#promises.forget(session)
    this.#endings.add(session, at, outlives)
  }

  /** Adds a program's own description to what its connection has shown. */
  #introduce(session: SessionNumber, { kind: _, call: __, ...program }: Introduction): void {
    const known = this.#sessions.get(session)
    if (known !== undefined) known.program = { ...known.program, ...program }
  }

  #query(session: SessionNumber, query: SessionQuery, now: Instant): void {
    const fault = queryFault(query)
    const mayAct = this.#context.authorityMs(now) > 0
    if (fault !== undefined) this.#context.outbox.tell(session, refusalOf(query, fault))
    else if (isForEngine(query, mayAct)) this.#lockCall(session, query, now)
    else this.#context.answer(session, query, now)
  }

  #lockCall(session: SessionNumber, call: EngineCall, now: Instant): void {
    const { self, engine, outbox } = this.#context
    const isTooLate = this.#context.hasSaved() && call.kind !== 'query'
    const isUnwelcome =
      isNewWork(call) && this.#leavesIn(now) !== undefined && !this.notices.isServed(session, now)
    if (!this.routeCalls.takesCalls(session, now)) {
      outbox.tell(session, refusalOf(call, 'the session is moving: wait for `resumed`'))
    } else if (isTooLate && this.#context.routes.table.get(session) !== undefined) return
    else if (isTooLate || isUnwelcome) {
      const state = this.#isDrained ? 'drained' : 'leaving the cluster'
      const reason = `node ${self} is ${state}: connect to another node`
      outbox.tell(session, refusalOf(call, reason, 'leaving'))
    } else if (this.#context.takesCalls() && this.isBacklogEmpty(now)) {
      engine.handle({ kind: 'call', session, call }, now)
    } else this.#addToBacklog({ session, call }, now)
  }

  /** Lets a call wait for the engine. `heldCallsMax` counts only while the node may not act, or is short of memory. */
  #addToBacklog(waiting: WaitingCall & { readonly call: EngineCall }, now: Instant): void {
    const { self, limits, engine, outbox } = this.#context
    const isLimited = this.#context.authorityMs(now) === 0 || engine.memoryFault !== undefined
    if (!isLimited || this.#backlog.size < limits.heldCallsMax) this.#backlog.put(waiting)
    else {
      const reason = `node ${self} cannot act now and ${limits.heldCallsMax} calls wait: try again later`
      outbox.tell(waiting.session, refusalOf(waiting.call, reason))
    }
  }
}
