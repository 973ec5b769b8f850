import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { ResourceName, SessionEnd, SessionPort } from '@holdfast/session'
import {
  type BranchTarget,
  clientLimits,
  type Member,
  type Noted,
  ProgramMachine,
  type ProgramOutput,
  type RoutedOptions,
} from '@holdfast/session/internal'
import { clearTimeout, queueMicrotask, setTimeout } from '@holdfast/transport/timers'
import { abortable } from '../base/abortable.ts'
import { createAlarm } from '../base/alarm.ts'
import { runCallbackSafely, warnOfCallback } from '../base/callbacks.ts'
import { Chunks } from '../base/chunks.ts'
import { type ConnectError, SessionClosedError } from '../base/errors.ts'
import type { DialBranch } from '../connection/direct.ts'
import { KeptLocks } from '../lock/kept-locks.ts'
import type { ClusterOptions, LeavingNode } from '../session/cluster-options.ts'
import { statusAt } from '../session/node-discovery.ts'
import { Session, type SessionHost } from '../session/session.ts'
import type { SessionClock } from '../session/session-driver.ts'
import { systemClock } from '../session/system-clock.ts'
import { LazyTimeouts } from './lazy-timeouts.ts'
import { OpenSpaces } from './open-spaces.ts'

/** A request in the backlog. */
export interface Request {
  begin(): void
  /** No session could be opened. The search goes on for the requests that stay in the backlog. */
  onNoSession?(error: unknown): void
  /** Returns true when it has to be polled again. With `listens` it adds a listener instead. */
  checkSignal?(listens?: boolean): boolean
}

/** Maps each callback to a copy that is bound to its async context. */
export type Callbacks<Event> = Map<unknown, (event: Event) => unknown>

/** The interval of node discovery. */
const LEARN_MS = 30_000
/** How many requests begin in one turn of the event loop, and how many time out or abort. */
const CHUNK_SIZE = 2_048
const POLL_MS = 100

/** Drives the program machine: dials for it, sets its timer, and turns its state into promises and callbacks. */
export class SessionManager implements SessionHost {
  readonly machine: ProgramMachine<Request>
  readonly reconnect: boolean
  readonly backUpFirst: boolean
  readonly onCallbackError: (error: unknown) => void
  readonly openSpaces: OpenSpaces = new OpenSpaces()
  readonly kept: KeptLocks = new KeptLocks()
  readonly lazyTimeouts: LazyTimeouts = new LazyTimeouts()
  readonly chunks: Chunks = new Chunks(CHUNK_SIZE)
  readonly closedCallbacks: Callbacks<SessionEnd> = new Map()
  readonly leavingCallbacks: Callbacks<LeavingNode> = new Map()
  /** The sessions whose end has not been reported yet. */
  sessions: readonly Session[] = []
  /** Why the last dial has found no node; `undefined` once a dial has found one. */
  failure: ConnectError | undefined
  readonly #options: ClusterOptions
  readonly #dialBranch: DialBranch | undefined
  readonly #clock: SessionClock
  readonly #drivers = new WeakMap<Member, Session>()
  readonly #closing = new AbortController()
  readonly #begins = new Chunks(CHUNK_SIZE, () => this.run())
  /** A pause between dials ends with its timer, even if the program's own clock stands still. */
  readonly #alarm = createAlarm(
    () => this.#clock.now(),
    (at) => {
      this.#alarmAt = undefined
      this.step(() => this.machine.primary.elapse(at))
    },
  )
  #alarmAt: Instant | undefined
  #nextReview: PromiseWithResolvers<void> | undefined
  #dialing: Promise<void> | undefined
  #learnTimer: NodeJS.Timeout | undefined
  #pollTimer: NodeJS.Timeout | undefined
  /** The requests that have left the backlog, and are still polled. */
  readonly #begun: Request[] = []
  #isRunning = false

  constructor(options: ClusterOptions, dialBranch?: DialBranch) {
    const { reconnect = true, portsMax = 1, others, onCallbackError = warnOfCallback } = options
    this.#options = options
    this.#dialBranch = dialBranch
    this.#clock = options.clock ?? systemClock()
    this.reconnect = reconnect
    this.backUpFirst = options.backUpFirst ?? false
    // The callback may throw to terminate the program. It is deferred, so that it cannot interrupt the
    // delivery of other events.
    this.onCallbackError = (error) => queueMicrotask(() => onCallbackError(error))
    const addresses = (): number => portsMax + (others?.tokens.size ?? 0)
    this.machine = new ProgramMachine({ reconnect, addresses, hasBranches: !!dialBranch })
  }

  /** The session that holds the program's locks, even during a failover. */
  get present(): Session | undefined {
    const { session } = this.machine.primary
    return session && this.#drivers.get(session)
  }

  /** The node that answers queries, whether or not it can grant. */
  get node(): NodeName | undefined {
    const { session, observer } = this.machine.primary
    return (session ?? observer)?.opened?.node
  }

  /** The session for a request that may use a branch. */
  route(resource: ResourceName): Session | undefined {
    const member = this.machine.branches?.sessionFor(resource, this.#clock.now())
    return member ? this.#drivers.get(member) : this.present
  }

  async openFirst(signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted()
    await this.any(signal).catch((error: unknown) => {
      // A session that opens after the abort must be closed.
      void this.close()
      throw error
    })
  }

  /** A session for queries. It may be on a node that cannot grant, if no other node can. */
  any(signal: AbortSignal | undefined): Promise<Session> {
    const { primary } = this.machine
    return this.#until(
      () => (primary.isObserverOffered ? primary.observer : primary.session),
      signal,
    )
  }

  /** Resolves with the current session or a new one, once a node can grant. */
  next(signal: AbortSignal | undefined): Promise<Session> {
    return this.#until(() => this.machine.current, signal)
  }

  async #until(pick: () => Member | undefined, signal: AbortSignal | undefined): Promise<Session> {
    for (let member = pick(); ; member = pick()) {
      if (member !== undefined) return this.#drivers.get(member) as Session
      if (this.machine.ended !== undefined) throw new SessionClosedError(this.machine.ended)
      this.#want()
      this.#nextReview ??= Promise.withResolvers()
      await abortable(this.#nextReview.promise, signal)
    }
  }

  #want(): void {
    const { primary, ended } = this.machine
    if (!ended && !primary.session && !primary.isSearching) this.step(() => primary.want())
  }

  /** The present session, or else the newest one. In the latter case a new one is opened for later calls. */
  last(): Session {
    this.#want()
    const { session, observer, newest } = this.machine.primary
    const last = session ?? observer ?? newest
    if (last === undefined) throw new SessionClosedError({ reason: 'refused' })
    return this.#drivers.get(last) as Session
  }

  /** Begins the request, or returns its place in the backlog. Throws when it needs a session, and none will come. */
  submit(request: Request, kind: 'new' | 'repeated' | 'bound'): Noted<Request> | undefined {
    const { machine } = this
    if (machine.ended && kind !== 'bound') throw new SessionClosedError(machine.ended)
    if (this.#begins.left > 0 && machine.mayBegin(kind)) {
      this.#begins.spend()
      request.begin()
      return undefined
    }
    const noted = machine.backlog.add(request, kind)
    this.run()
    return noted
  }

  /** True when the backlog is so long that its signals are polled: a listener costs as much as a noted call. */
  pollsSignals(): boolean {
    if (this.machine.backlog.size <= 2 * CHUNK_SIZE) return false
    this.#pollTimer ??= setTimeout(this.#poll, POLL_MS).unref()
    return true
  }

  readonly #poll = (): void => {
    const { backlog } = this.machine
    const listens = backlog.size === 0 || this.#begun.length > 8 * CHUNK_SIZE
    for (const one of this.#begun.splice(0)) if (one.checkSignal?.(listens)) this.#begun.push(one)
    backlog.eachUnbound((request) => request.checkSignal?.())
    const isNeeded = backlog.size + this.#begun.length > 0
    this.#pollTimer = isNeeded ? setTimeout(this.#poll, POLL_MS).unref() : undefined
  }

  afterBacklog(input: () => void): void {
    this.submit({ begin: () => this.step(input) }, 'bound')
  }

  async close(): Promise<void> {
    this.#closing.abort(new SessionClosedError({ reason: 'asked' }))
    clearTimeout(this.#learnTimer)
    // A lease that has expired unnoticed is the true reason for the loss of its locks.
    for (const session of this.sessions) session.isLeaseValid()
    this.step(() => this.machine.close())
    this.lazyTimeouts.close()
    await this.#dialing
  }

  step(input: (now: Instant) => void): void {
    const now = this.#clock.now()
    input(now)
    this.machine.review(now)
    this.run()
  }

  /** Only the outermost call works. So all requests of a lost session are back in the backlog before one begins. */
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
    const { outputs, backlog } = this.machine
    for (const session of this.sessions) {
      if (session.machine.outputs.length === 0) continue
      session.executeAll()
      return true
    }
    if (outputs.length > 0) {
      for (const output of outputs.splice(0)) this.#execute(output)
      return true
    }
    if (backlog.size === 0) return false
    if (backlog.needsSession) this.#want()
    const request = this.#begins.left > 0 ? this.machine.admit() : undefined
    if (request === undefined) return outputs.length > 0
    if (this.#pollTimer !== undefined) this.#begun.push(request)
    this.#begins.spend()
    request.begin()
    return true
  }

  #execute(output: ProgramOutput): void {
    if (output.kind === 'passed') output.onEnd()
    else if (output.kind === 'chosen')
      void this.#prepare(this.#drivers.get(output.session) as Session)
    else if (output.kind === 'dial') this.#dialing = this.#open(output.target)
    else if (output.kind === 'failed') {
      const error = 'end' in output ? new SessionClosedError(output.end) : output.error
      this.#nextReview?.reject(error)
      this.#nextReview = undefined
      this.machine.backlog.eachUnbound((request) => request.onNoSession?.(error))
    } else {
      const at = this.machine.deadline()
      if (at !== this.#alarmAt) this.#alarm.set(at, this.machine.primary.isSearching)
      this.#alarmAt = at
      this.#nextReview?.resolve()
      this.#nextReview = undefined
    }
  }

  async #open(target: BranchTarget | undefined): Promise<void> {
    const { signal } = this.#closing
    const dialing =
      (target && this.#dialBranch?.(target.node, target.status, signal)) ?? this.#dial(signal)
    await dialing
      .then((port) => this.#drive(port, target))
      .catch((error: unknown) => this.step((now) => this.machine.onNotDialed(error, target, now)))
  }

  #drive(port: SessionPort, target: BranchTarget | undefined): void {
    const { name, limits } = this.#options
    const clock = this.#clock
    // An embedded node dies with the program, and a threaded port fails over by itself.
    const staysOnPort = port.isEmbedded || port.shortcut || port.readNews || port.lasts
    const dial = this.reconnect && !staysOnPort ? this.#dial : undefined
    const create = (options: RoutedOptions): Member => this.machine.onDialed(options, target)
    const session = new Session(
      { port, dial, clock, name, limits: clientLimits(limits), create },
      this,
    )
    this.#drivers.set(session.machine, session)
    this.sessions = [...this.sessions, session]
    session.onEnd(() => {
      this.sessions = this.sessions.filter((one) => one !== session)
    })
    // The machine handles a session that ends before it opens.
    session
      .begin()
      .then(() => (target ? undefined : this.#learnIfRefused(session)))
      .catch(() => undefined)
  }

  readonly #dial = async (signal: AbortSignal, onFailedMove?: () => void): Promise<SessionPort> => {
    const { openPort, others } = this.#options
    const onFailed = (error: ConnectError): void => {
      this.failure = error
      onFailedMove?.()
    }
    const port = await openPort(signal, others?.tokens, onFailed, onFailedMove !== undefined)
    this.failure = undefined
    return port
  }

  async #prepare(session: Session): Promise<void> {
    session.onEnd((end) => {
      // The machine itself closes a session that it no longer needs.
      if (end.reason !== 'asked' || this.#closing.signal.aborted)
        this.#notify(this.closedCallbacks, end)
    })
    // A thread must know the other nodes before the program has a lock, because the program may block from then on.
    if (session.port.setOthers !== undefined)
      await new Promise<void>((resolve) => void this.learn(session, resolve).then(resolve))
    await this.openSpaces.reopenIn(session).catch(() => session.close())
    this.step(() => this.machine.onPrepared(session.machine))
  }

  /** A member whose lease runs out gives a new session none. A program with one address needs the others then. */
  async #learnIfRefused(session: Session): Promise<void> {
    if (this.#options.others === undefined || session.canGrant) return
    const { state, active } = await statusAt(session)
    if (state === 'member' && active && !session.canGrant) await this.learn(session)
  }

  /** Node discovery: a program with one address periodically asks its node for the others. */
  async learn(session: Session, onChange?: () => void): Promise<void> {
    const { others } = this.#options
    if (others === undefined || !this.reconnect || this.#closing.signal.aborted) return
    clearTimeout(this.#learnTimer)
    this.#learnTimer = setTimeout(() => this.present && this.learn(this.present), LEARN_MS).unref()
    const status = await statusAt(session).catch(() => undefined)
    if (status === undefined) return
    await others.learn(status, this.#closing.signal, () => {
      session.port.setOthers?.(others.tokens)
      onChange?.()
    })
  }

  onNodeLeaving(session: Session, forMs: Millis): void {
    if (session.machine.opened === undefined) return
    const { newest, observer } = this.machine.primary
    void this.learn(session)
    if (session.machine === newest && newest !== observer)
      this.#notify(this.leavingCallbacks, { node: session.opened.node, forMs })
  }

  #notify<Event>(callbacks: Callbacks<Event>, event: Event): void {
    for (const callback of callbacks.values())
      runCallbackSafely(() => callback(event), this.onCallbackError)
  }
}
