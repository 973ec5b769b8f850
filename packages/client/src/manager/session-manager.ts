import type { Millis, NodeName } from '@holdfast/primitives'
import type { SessionEnd } from '@holdfast/session'
import { clearTimeout, queueMicrotask, setTimeout } from '@holdfast/transport/timers'
import { abortable } from '../base/abortable.ts'
import { runCallbackSafely } from '../base/callbacks.ts'
import { type ConnectError, SessionClosedError } from '../base/errors.ts'
import type { DialBranch } from '../connection/direct.ts'
import { KeptLocks } from '../lock/kept-locks.ts'
import type { ClusterOptions, LeavingNode } from '../session/cluster-options.ts'
import { statusAt } from '../session/node-discovery.ts'
import type { Session } from '../session/session.ts'
import type { Branches } from './branches.ts'
import { LazyTimeouts } from './lazy-timeouts.ts'
import { OpenSpaces } from './open-spaces.ts'
import { SessionOpener } from './session-opener.ts'
import { SessionSearch } from './session-search.ts'

/**
 * Maintains one session for new calls, on a node that can grant. That session fails over by itself. When it
 * is lost, the next call opens another one. The manager decides when a session is needed, and `SessionOpener`
 * opens it.
 */
export class SessionManager {
  readonly reconnect: boolean
  readonly backUpFirst: boolean
  readonly onCallbackError: (error: unknown) => void
  readonly openSpaces: OpenSpaces = new OpenSpaces()
  readonly kept: KeptLocks = new KeptLocks()
  readonly lazyTimeouts: LazyTimeouts = new LazyTimeouts()
  /** The direct sessions (branches) that belong to the current session. */
  branches: Branches | undefined
  readonly #options: ClusterOptions
  readonly #opener: SessionOpener
  readonly #closedCallbacks = new Set<(end: SessionEnd) => unknown>()
  readonly #leavingCallbacks = new Set<(leaving: LeavingNode) => unknown>()
  /** All sessions that were ever opened here. */
  readonly #own = new WeakSet<Session>()
  readonly #open = new Set<Session>()
  /** The session for new calls. It may be failing over. */
  #present: Session | undefined
  /** The newest session, even if it has ended or has not opened the lockspaces yet. */
  #newest: Session | undefined
  #opening: Promise<Session> | undefined
  #search: SessionSearch | undefined
  #learnTimer: NodeJS.Timeout | undefined

  constructor(options: ClusterOptions, signal: AbortSignal | undefined, dialBranch?: DialBranch) {
    this.#options = options
    this.reconnect = options.reconnect ?? true
    this.backUpFirst = options.backUpFirst ?? false
    const report = options.onCallbackError ?? warn
    // The callback may throw to terminate the program. It is deferred, so that it cannot interrupt the
    // delivery of other events.
    this.onCallbackError = (error) => queueMicrotask(() => report(error))
    this.#opener = new SessionOpener(options, signal, {
      reconnect: this.reconnect,
      dialBranch,
      onCallbackError: this.onCallbackError,
      learn: (session, onChange) => this.#learn(session, onChange),
      onOpened: (session) => this.#watch(session),
    })
  }

  /** The session for new locks; `undefined` during a failover. */
  get current(): Session | undefined {
    return this.#present?.isMoving === false ? this.#present : undefined
  }

  /** The session that holds the program's locks, even during a failover. */
  get present(): Session | undefined {
    return this.#present
  }

  /** The other sessions that have locks or calls: branches, and sessions that could not migrate. */
  get othersInUse(): readonly Session[] {
    const earlier = [...this.#open].filter((one) => one !== this.#present && !one.isIdle)
    return [...new Set([...(this.branches?.inUse ?? []), ...earlier])]
  }

  /** Why there is no session, when the last dial has found no node. */
  get failure(): ConnectError | undefined {
    return this.current === undefined ? this.#opener.failure : undefined
  }

  /** The node that answers queries, whether or not it can grant. */
  get node(): NodeName | undefined {
    return (this.#present ?? this.#search?.standby)?.opened.node
  }

  async openFirst(signal: AbortSignal | undefined): Promise<void> {
    try {
      await this.#any(signal)
    } catch (error) {
      // A session that opens after the abort must be closed.
      void this.close()
      throw error
    }
    this.#opener.forgetFirstSignal()
  }

  /** A session for queries. It may be on a node that cannot grant, if no other node can. */
  async any(signal: AbortSignal | undefined): Promise<Session> {
    this.#assertReconnects()
    return this.#any(signal)
  }

  /** Resolves with the current session or a new one, once a node can grant. */
  async next(signal: AbortSignal | undefined): Promise<Session> {
    this.#assertReconnects()
    return this.#session(signal)
  }

  #assertReconnects(): void {
    if (this.reconnect || this.#present !== undefined || this.#opening !== undefined) return
    throw new SessionClosedError(this.#newest?.ended ?? { reason: 'connection-lost' })
  }

  /** The current session, or else the newest one. In the latter case a new one is opened for later calls. */
  last(): Session {
    if (this.#present !== undefined) return this.#present
    // Later calls get the reason when no session can be opened.
    this.next(undefined).catch(() => undefined)
    const last = this.#search?.standby ?? this.#newest
    if (last === undefined) throw new SessionClosedError({ reason: 'refused' })
    return last
  }

  isOwn(session: Session): boolean {
    return this.#own.has(session)
  }

  onLeaving(callback: (leaving: LeavingNode) => unknown): () => void {
    this.#leavingCallbacks.add(callback)
    return () => void this.#leavingCallbacks.delete(callback)
  }

  onClosed(callback: (end: SessionEnd) => unknown): () => void {
    this.#closedCallbacks.add(callback)
    return () => void this.#closedCallbacks.delete(callback)
  }

  async close(): Promise<void> {
    this.#opener.close()
    clearTimeout(this.#learnTimer)
    // The primary session closes last, so that it still sends the calls that wait for a branch.
    for (const session of [...this.#open].reverse()) session.close()
    this.lazyTimeouts.close()
    await this.#opening?.catch(() => undefined)
  }

  #any(signal: AbortSignal | undefined): Promise<Session> {
    if (this.#present !== undefined) return Promise.resolve(this.#present)
    const found = this.#session(signal)
    const { answer } = this.#search ?? {}
    if (answer === undefined) return found
    // A session that can grant must become current before it is returned, so that queries stay behind earlier
    // calls.
    const first = answer.then((session) => (session.canGrant ? found : session))
    return abortable(Promise.race([found, first]), signal)
  }

  async #session(signal: AbortSignal | undefined): Promise<Session> {
    while (this.#present?.isMoving === true) await abortable(this.#present.authorityOrEnd, signal)
    if (this.#present !== undefined && this.#present.ended === undefined) return this.#present
    if (this.#opener.isClosed) throw new SessionClosedError({ reason: 'asked' })
    this.#opening ??= this.#openNext().finally(() => {
      this.#opening = undefined
    })
    return await abortable(this.#opening, signal)
  }

  /** Chooses the next session, reopens the lockspaces there, and makes it current. */
  async #openNext(): Promise<Session> {
    const session = await this.#find()
    if (this.#opener.isClosed) session.close()
    const openedAt = this.#opener.clock.now()
    if (session.ended === undefined) {
      session.onEnd((end) => this.#onEnd(session, end, this.#opener.clock.now() - openedAt))
      await this.openSpaces.reopenIn(session)
    }
    if (session.ended !== undefined) throw new SessionClosedError(session.ended)
    // A node may have begun to leave meanwhile.
    if (session.canGrant || session.isMoving || !this.reconnect) {
      this.#present = session
      this.branches = this.#opener.branchesOf(session)
      return session
    }
    session.close()
    return this.#openNext()
  }

  async #find(): Promise<Session> {
    const { portsMax = 1, others } = this.#options
    const addresses = portsMax + (others?.tokens.size ?? 0)
    const search = new SessionSearch({
      open: () => this.#opener.openAny(addresses),
      addresses,
      signal: this.#opener.closing,
    })
    this.#search = search
    try {
      // `last` must find this session from the moment at which the search is gone.
      this.#newest = await search.found
      return this.#newest
    } finally {
      this.#search = undefined
    }
  }

  /** Listens to each session from the moment at which it opens. */
  #watch(session: Session): void {
    this.#own.add(session)
    this.#newest ??= session
    this.#open.add(session)
    session.onEnd(() => this.#open.delete(session))
    session.onLeaving((forMs) => this.#onLeaving(session, forMs))
    if (!session.canGrant && session.branchOf === undefined) void this.#learnIfRefused(session)
  }

  /** A member whose lease runs out gives a new session none. A program with one address needs the others then. */
  async #learnIfRefused(session: Session): Promise<void> {
    if (this.#options.others === undefined) return
    const status = await statusAt(session).catch(() => undefined)
    if (status?.state === 'member' && status.active && !session.canGrant) await this.#learn(session)
  }

  /** Node discovery: a program with one address periodically asks its node for the others. Never rejects. */
  async #learn(session: Session, onChange?: () => void): Promise<void> {
    const { others } = this.#options
    if (others === undefined || !this.reconnect) return
    clearTimeout(this.#learnTimer)
    if (this.#opener.isClosed) return
    this.#learnTimer = setTimeout(
      () => this.#present && this.#learn(this.#present),
      LEARN_MS,
    ).unref()
    const status = await statusAt(session).catch(() => undefined)
    if (status === undefined) return
    await others.learn(status, this.#opener.closing, () => {
      session.setOthers(others.tokens)
      onChange?.()
    })
  }

  #onLeaving(session: Session, forMs: Millis): void {
    void this.#learn(session)
    if (this.#present !== session) return
    const leaving = { node: session.opened.node, forMs }
    for (const callback of this.#leavingCallbacks) {
      runCallbackSafely(() => callback(leaving), this.onCallbackError)
    }
    if (this.reconnect && !session.isMoving) this.#replace(session)
  }

  /** A session that cannot migrate keeps its locks where they are. New locks go to a new session. */
  #replace(session: Session): void {
    this.#present = undefined
    // A program in the node's own process has no other node.
    if (session.isEmbedded) return
    this.next(undefined).then(
      () => session.closeWhenIdle(),
      () => undefined,
    )
  }

  #onEnd(session: Session, end: SessionEnd, lastedMs: Millis): void {
    if (this.#present === session) this.#present = undefined
    // The manager itself has closed a session that it no longer needs.
    if (end.reason === 'asked' && !this.#opener.isClosed) return
    // A graceful shutdown would have ended any session, so it does not count towards the backoff.
    if (end.reason !== 'node-stopped') this.#opener.backoff.ended(lastedMs)
    for (const callback of this.#closedCallbacks) {
      runCallbackSafely(() => callback(end), this.onCallbackError)
    }
  }
}

/** The interval of node discovery. */
const LEARN_MS = 30_000

function warn(error: unknown): void {
  try {
    process.emitWarning(error as Error, 'HoldfastCallbackWarning')
  } catch {
    // Node.js accepts only a string, or an error of its own realm. An error from a Jest test is neither.
    process.emitWarning(String(error), 'HoldfastCallbackWarning')
  }
}
