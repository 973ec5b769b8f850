import type { Instant, Millis } from '@holdfast/primitives'
import {
  clientLimits,
  type Lane,
  type NodeStatus,
  type Noted,
  type Pending,
  ProgramMachine,
  type ProgramOutput,
  type ResourceName,
  type RoutedOptions,
  type RoutedSession,
  type SessionEnd,
  type SessionPort,
} from '@holdfast/session/internal'
import { delay, queueMicrotask, setImmediate } from '@holdfast/transport/timers'
import { CallWatcher } from '../base/call-watcher.ts'
import { runAll, warnOfCallback } from '../base/callbacks.ts'
import { CallRefusedError, type ConnectError, SessionClosedError } from '../base/errors.ts'
import { warnOfFallback } from '../base/fallback-warning.ts'
import { type SessionClock, systemClock } from '../base/guarded-clock.ts'
import { isNoNodeUp } from '../base/retry.ts'
import { abortable, createAlarm } from '../base/waiting.ts'
import type { DialLink, DialNext } from '../connection/driver.ts'
import { dialMember, type EmbeddedPort } from '../connection/home-node.ts'
import type { Keepalive } from '../connection/keepalive-contract.ts'
import { KeptLocks } from '../lock/kept-locks.ts'
import type { ClusterOptions, LeavingNode } from '../session/cluster-options.ts'
import { RunningTasks } from '../session/running-tasks.ts'
import { Session, type SessionHost } from '../session/session.ts'
import type { SessionOptions } from '../session/session-driver.ts'
import { TaskReporter } from '../session/task-reporter.ts'
import { Drain } from './drain.ts'

/** Maps each callback to a copy that is bound to its async context. */
export type Callbacks<Event> = Map<unknown, (event: Event) => unknown>

/** How long `connect` waits for the first discovery. */
const FIRST_LEARN_MS = 1_000
/**
 * How many calls begin or fail in one turn of the event loop, so that a burst leaves time for pongs. Their answers must fit
 * into the socket's receive buffer: after a long loop, one read has to reach the pongs behind them (C8).
 */
const CHUNK_SIZE = 512
const LISTENERS_MAX = 4_096
const CALLS_PER_LOOK = 256
const LONG_LOOP_MS = 100
const NOT_YET: SessionEnd = {
  reason: 'refused',
  detail: 'not connected yet: await `cluster.ready()`',
}

/** Drives the program machine: dials for it, sets its timer, and turns its state into promises and callbacks. */
export class SessionManager implements SessionHost {
  readonly machine: ProgramMachine
  readonly reconnect: boolean
  readonly onCallbackError: (error: unknown) => void
  /** Each function opens its lockspace in a new session, and rejects only when that has ended. */
  readonly openSpaces: Map<string, (session: Session) => Promise<void>> = new Map()
  readonly kept: KeptLocks = new KeptLocks()
  readonly watcher: CallWatcher = new CallWatcher()
  readonly tasks: RunningTasks = new RunningTasks()
  readonly drain: Drain = new Drain(this)
  readonly reporter: TaskReporter
  /** The calls that have timed out, and wait for the reason. */
  readonly overdue: ((reason: string) => void)[] = []
  readonly closedCallbacks: Callbacks<SessionEnd> = new Map()
  readonly leavingCallbacks: Callbacks<LeavingNode> = new Map()
  /** The sessions whose end has not been reported yet. */
  sessions: readonly Session[] = []
  /** Why the last dial has found no node; `undefined` once a dial has found one. */
  failure: ConnectError | undefined
  /** With true `next` outlasts the retry budget while no node is up, as a request does. */
  waitsForNodes = false
  /** The ended sessions whose locks stay for running work. */
  #ending: readonly Session[] = []
  #options: ClusterOptions
  #dialLink: DialLink | undefined
  readonly #clock: SessionClock
  readonly #drivers = new WeakMap<RoutedSession, Session>()
  readonly #closing = new AbortController()
  /** A pause between dials ends with its timer, even if the program's own clock stands still. */
  readonly #alarm = createAlarm(
    () => this.#clock.now(),
    (at) => {
      this.#alarmAt = undefined
      this.step(() => this.machine.sessions.elapse(at))
    },
  )
  #alarmAt: Instant | undefined
  #lastFailure: { readonly error: unknown } | undefined
  #nextReview: PromiseWithResolvers<void> | undefined
  #dialing: Promise<void> | undefined
  #learning: Promise<void> | undefined
  #keepalive: Keepalive | undefined
  #calls = 0
  /** When `keepAlive` first ran in this turn of the event loop. */
  #turnSince: Instant | undefined
  #isRunning = false

  constructor(options: ClusterOptions, dialLink?: DialLink) {
    const { reconnect = true, onCallbackError = warnOfCallback } = options
    this.#options = options
    this.#dialLink = dialLink
    this.#clock = options.clock ?? systemClock()
    this.reconnect = reconnect
    this.reporter = new TaskReporter(this, options)
    // The callback may throw to terminate the program. It is deferred, so that it cannot interrupt the
    // delivery of other events.
    this.onCallbackError = (error) => queueMicrotask(() => onCallbackError(error))
    this.machine = new ProgramMachine({
      reconnect,
      addresses: () => (this.#options.portsMax ?? 1) + (this.#options.others?.tokens.size ?? 0),
    })
    this.machine.scheduler.onTurn(CHUNK_SIZE)
  }

  /** For a client that learns from its settings how to dial, before its first session. */
  configure(options: ClusterOptions, dialLink: DialLink | undefined): void {
    this.#options = options
    this.#dialLink = dialLink
  }

  keepalive(): Keepalive | undefined {
    this.#keepalive ??= this.#options.keepalive
    return this.#keepalive
  }

  /** The session that holds the program's locks, even during a failover. */
  get present(): Session | undefined {
    const { session } = this.machine.sessions
    return session && this.#drivers.get(session)
  }

  /** True while a node keeps lost locks, because work may still run under them. */
  get awaitsWork(): boolean {
    return [...this.sessions, ...this.#ending].some(({ machine }) => machine.awaitsWork)
  }

  /** The open connections no longer keep the process alive. */
  unref(): void {
    for (const session of [...this.sessions, ...this.#ending]) session.unref()
  }

  async openFirst(signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted()
    try {
      await this.any(signal)
      if (this.#options.others === undefined) return
      // The node may die right after `connect`.
      const late = delay(FIRST_LEARN_MS, undefined, { ref: false })
      await abortable(Promise.race([this.#learning, late]), signal)
    } catch (error) {
      // A session that opens after the abort must be closed.
      void this.close()
      throw error
    }
  }

  /** A session for queries. It may be on a node that cannot grant, if no other node can. */
  readonly any = (signal?: AbortSignal): Promise<Session> => {
    const { sessions } = this.machine
    return this.#until(
      () => (sessions.isObserverOffered ? sessions.observer : sessions.session),
      signal,
    )
  }

  /** Resolves with the current session or a new one, once a node can grant. */
  next(signal: AbortSignal | undefined): Promise<Session> {
    return this.#until(() => this.machine.current, signal, this.waitsForNodes)
  }

  async #until(
    pick: () => RoutedSession | undefined,
    signal: AbortSignal | undefined,
    retries = false,
  ): Promise<Session> {
    for (let machine = pick(); ; machine = pick()) {
      if (machine !== undefined) return this.#drivers.get(machine) as Session
      if (this.machine.ended !== undefined) throw new SessionClosedError(this.machine.ended)
      this.#want()
      this.#nextReview ??= Promise.withResolvers()
      const before = this.#lastFailure
      try {
        await abortable(this.#nextReview.promise, signal)
        // The search may have failed after that review, and before this call woke up.
        if (this.#lastFailure !== before && pick() === undefined) throw this.#lastFailure?.error
      } catch (error) {
        if (!retries || signal?.aborted || !isNoNodeUp(error)) throw error
      }
    }
  }

  #want(): void {
    const { sessions, ended } = this.machine
    if (!ended && !sessions.session && !sessions.isSearching) this.step(() => sessions.want())
  }

  /** The present session, or else the newest one. In the latter case a new one is opened for later calls. */
  last(): Session {
    if (this.machine.sessions.session === undefined) this.#want()
    const { session, observer, newest } = this.machine.sessions
    const last = session ?? observer ?? newest
    if (last === undefined) throw new SessionClosedError(this.machine.ended ?? NOT_YET)
    return this.#drivers.get(last) as Session
  }

  /** True when the call may begin now. Throws when it needs a session, and none will come. */
  takeTurn(lane: Lane): boolean {
    const { ended, scheduler, current } = this.machine
    if (ended && (lane === 'new' || lane === 'repeated')) throw new SessionClosedError(ended)
    if (!scheduler.mayBegin(lane, current !== undefined)) return false
    this.#spend(1)
    return true
  }

  #spend(weight: number): void {
    const { scheduler } = this.machine
    if (!scheduler.onBegin(weight)) return
    setImmediate(() => {
      scheduler.onTurn(CHUNK_SIZE)
      this.run()
    })
  }

  note(call: Pending, lane: Lane): Noted {
    const noted = this.machine.scheduler.lanes.add(call, lane)
    this.onCall()
    this.run()
    return noted
  }

  /** A few signals of a burst keep their listeners, which call `keepAlive` while Node.js fires all of them. */
  get pollsNextSignal(): boolean {
    return this.machine.scheduler.lanes.size > LISTENERS_MAX && this.#calls > 0
  }

  onCall(): void {
    this.#calls = (this.#calls + 1) % CALLS_PER_LOOK
    if (this.#calls === 0) this.keepAlive()
  }

  /** Pings from within a long loop of calls: see C8 in `failover.md`. */
  keepAlive(): void {
    const now = this.#clock.now()
    if (this.#turnSince === undefined)
      setImmediate(() => {
        this.#turnSince = undefined
      })
    this.#turnSince ??= now
    if (now - this.#turnSince >= LONG_LOOP_MS) for (const one of this.sessions) one.onLongLoop(now)
  }

  afterCalls(scope: Partial<ResourceName>, own?: Session): Promise<void> {
    return new Promise((resolve) => {
      const begin = (): void =>
        this.machine.scheduler.barrier(scope, own?.machine.failover.sender, resolve)
      if (this.takeTurn('bound')) this.step(begin)
      else this.note({ begin }, 'bound')
    })
  }

  async close(): Promise<void> {
    this.#closing.abort(new SessionClosedError({ reason: 'asked' }))
    // A lease that has expired unnoticed is the true reason for the loss of its locks.
    for (const session of this.sessions) session.isLeaseValid()
    this.step(() => this.machine.close())
    for (const session of this.#ending) session.close()
    this.reporter.stop()
    await this.#dialing
  }

  step(input: (now: Instant) => void): void {
    const now = this.#clock.now()
    input(now)
    this.machine.review(now)
    this.run()
  }

  /** Only the outermost call works. So all requests of a lost session are back in their lane before one begins. */
  run(): void {
    if (this.#isRunning) return
    for (const session of this.sessions) if (session.isExecuting) return
    this.#isRunning = true
    try {
      while (this.#runOne());
    } finally {
      this.#isRunning = false
    }
  }

  /** Returns false when nothing is left to do. */
  #runOne(): boolean {
    const { outputs, scheduler } = this.machine
    for (const session of this.sessions) {
      if (session.machine.outputs.length === 0) continue
      session.executeAll()
      return true
    }
    if (outputs.length > 0) {
      for (const output of outputs.splice(0)) this.#execute(output)
      return true
    }
    if (scheduler.lanes.size === 0) return false
    if (scheduler.lanes.needsSession) this.#want()
    const call = scheduler.admit(this.machine.current !== undefined)
    if (!call) return outputs.length > 0
    this.#spend(call.weight ?? 1)
    call.begin(this.#clock.now())
    return true
  }

  #execute(output: ProgramOutput): void {
    if (output.kind === 'chosen') void this.#prepare(this.#drivers.get(output.session) as Session)
    else if (output.kind === 'dial') this.#dialing = this.#open()
    else if (output.kind === 'failed') {
      const error = 'end' in output ? new SessionClosedError(output.end) : output.error
      this.#lastFailure = { error }
      this.#nextReview?.reject(error)
      this.#nextReview = undefined
      const { of } = this.machine.scheduler.lanes
      for (const lane of [of.repeated, of.new])
        for (const { call } of lane) call.onNoSession?.(error)
    } else {
      const at = this.machine.deadline()
      if (at !== this.#alarmAt) this.#alarm.set(at, this.machine.sessions.isSearching)
      this.#alarmAt = at
      this.#nextReview?.resolve()
      this.#nextReview = undefined
    }
  }

  async #open(): Promise<void> {
    await this.#dial(this.#closing.signal)
      .then((port) => this.#drive(port))
      .catch((error: unknown) =>
        this.step((now) => this.machine.sessions.onNotDialed({ error }, now)),
      )
  }

  /** An embedded session fails over only to get back the locks of its links, and only at its own node. */
  #dialsOf({
    isEmbedded,
    shortcut,
    reach,
  }: EmbeddedPort): Pick<SessionOptions, 'dial' | 'dialLink'> {
    if (!this.reconnect) return {}
    if (!isEmbedded && !shortcut) return { dial: this.#dial, dialLink: this.#dialLink }
    // A limit on pending calls implies a single connection.
    if (reach === undefined || this.#options.limits?.pendingCallsMax !== undefined) return {}
    const dialLink: DialLink = async (node, _, signal) => dialMember(await reach(node), signal)
    return { dial: this.#dial, dialLink }
  }

  #drive(port: SessionPort): void {
    const { name, limits } = this.#options
    const create = (options: RoutedOptions): RoutedSession => this.machine.onDialed(options)
    const given = { port, clock: this.#clock, name, limits: clientLimits(limits), create }
    const session = new Session({ ...given, ...this.#dialsOf(port) }, this)
    this.#drivers.set(session.machine, session)
    this.sessions = [...this.sessions, session]
    session.onEnd(() => {
      this.sessions = this.sessions.filter((one) => one !== session)
      this.#ending = [...this.#ending, session].filter(({ machine }) => machine.awaitsWork)
    })
    // The machine handles a session that ends before it opens.
    session
      .begin()
      .then(() => this.learn(session))
      .catch(() => undefined)
  }

  readonly #dial: DialNext = async (signal, onFailure, seeker) => {
    const { openPort, others } = this.#options
    const onFailed = (error: ConnectError): void => {
      this.failure = error
      onFailure?.()
    }
    const port = await openPort(signal, others?.tokens, onFailed, seeker !== undefined, seeker)
    this.failure = undefined
    return port
  }

  async #prepare(session: Session): Promise<void> {
    session.onEnd((end) => {
      // The machine itself closes a session that it no longer needs.
      if (end.reason !== 'asked' || this.#closing.signal.aborted)
        runAll(this.closedCallbacks, end, this)
    })
    const openings = [...this.openSpaces.values()].map((reopen) => reopen(session))
    await Promise.all(openings).catch(() => session.close())
    this.step(() => this.machine.onPrepared(session.machine))
  }

  /** Node discovery: a program with one address asks for the others at each new node, and in each new view. */
  learn(session: Session, isForLocks = false): Promise<void> {
    const { others } = this.#options
    if (others === undefined || !this.reconnect || this.#closing.signal.aborted)
      return Promise.resolve()
    // The first lock asks again only if no other node was found: the cluster may have been forming.
    if (isForLocks && others.tokens.size > 0) return Promise.resolve(others.noteLocks())
    // If the session ends first, the next one asks again.
    this.#learning = session.status().then(
      (status) => others.learn(status, this.#closing.signal, isForLocks),
      (error: unknown) => {
        if (isForLocks && CallRefusedError.is(error) && others.tokens.size === 0)
          warnOfFallback('discovery', error)
      },
    )
    return this.#learning
  }

  async onView(view: { readonly epoch: number }): Promise<void> {
    if (this.#options.others === undefined) return
    // The answer to a query that is under way may have this view. A resolver may delay its end, but not a new query.
    await Promise.race([this.#learning, delay(FIRST_LEARN_MS, undefined, { ref: false })])
    if (this.present && this.#options.others?.isOutdatedBy(view)) await this.learn(this.present)
  }

  /** A program that watches the status learns of a new member at once. */
  onStatus(status: NodeStatus): void {
    const { others } = this.#options
    if (this.reconnect && others?.isOutdatedBy(status))
      void others.learn(status, this.#closing.signal, false)
  }

  onNodeLeaving(session: Session, forMs: Millis): void {
    if (session.machine.opened === undefined) return
    const { newest, observer } = this.machine.sessions
    void this.learn(session)
    if (session.machine === newest && newest !== observer)
      runAll(this.leavingCallbacks, { node: session.opened.node, forMs }, this)
  }
}
