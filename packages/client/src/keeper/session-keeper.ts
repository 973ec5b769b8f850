import type { Millis, NodeName } from '@holdfast/primitives'
import type { SessionEnd } from '@holdfast/session'
import { queueMicrotask } from '@holdfast/transport/timers'
import { abortable } from '../base/abortable.ts'
import { type ConnectError, SessionClosedError } from '../base/errors.ts'
import { runCallbackSafely } from '../base/tell-callback.ts'
import { KeptLocks } from '../lock/kept-locks.ts'
import type { ClusterOptions, LeavingNode } from '../session/cluster-options.ts'
import { statusAt } from '../session/other-nodes.ts'
import type { Session } from '../session/session.ts'
import { OpenSpaces } from './open-spaces.ts'
import { SecondSession } from './second-session.ts'
import { SessionOpener } from './session-opener.ts'
import { SessionSearch } from './session-search.ts'

/**
 * Keeps one session for new calls, on a node that can grant. When that session is lost, the next call opens
 * another one. When the connection breaks or the node leaves, another session is opened at once. It continues
 * the old one, with all its locks. The keeper decides when a session is needed, and `SessionOpener` opens it.
 */
export class SessionKeeper {
  readonly reconnect: boolean
  readonly backUpFirst: boolean
  readonly onCallbackError: (error: unknown) => void
  readonly openSpaces: OpenSpaces = new OpenSpaces()
  readonly kept: KeptLocks = new KeptLocks()
  readonly #options: ClusterOptions
  readonly #opener: SessionOpener
  readonly #closedCallbacks = new Set<(end: SessionEnd) => unknown>()
  readonly #leavingCallbacks = new Set<(leaving: LeavingNode) => unknown>()
  /** All sessions that were ever opened here. */
  readonly #own = new WeakSet<Session>()
  readonly #open = new Set<Session>()
  readonly #second: SecondSession
  /** The second session, after it has continued the first one. It becomes the present session. */
  #promoted: Session | undefined
  /** Sessions that the next one continues. They are adrift, or on a node that leaves. */
  readonly #formers = new Set<Session>()
  /** The session for new calls. */
  #current: Session | undefined
  /** The newest session, even if it has ended or has not opened the lockspaces yet. */
  #newest: Session | undefined
  #opening: Promise<Session> | undefined
  #search: SessionSearch | undefined
  /** True once a leaving node has named others. Their addresses come while the search runs. */
  #isFollowing = false

  constructor(options: ClusterOptions, signal: AbortSignal | undefined) {
    this.#options = options
    this.reconnect = options.reconnect ?? true
    this.backUpFirst = options.backUpFirst ?? false
    const tell = options.onCallbackError ?? warn
    // The callback may throw to end the program. It runs later, so that it does not interrupt the news for
    // others.
    this.onCallbackError = (error) => queueMicrotask(() => tell(error))
    this.#opener = new SessionOpener(options, signal, {
      reconnect: this.reconnect,
      onCallbackError: this.onCallbackError,
      backUp: async (first, lock) => this.reconnect && this.#second.backUp(first, lock),
      onOpened: (session) => this.#watch(session),
    })
    this.#second = new SecondSession({
      open: () => this.#opener.openOne(),
      prepare: (session) => this.openSpaces.reopenIn(session),
      countAddresses: async (first) => {
        await options.others?.learn(await statusAt(first), this.#opener.closing)
        return (options.portsMax ?? 1) + (options.others?.tokens.size ?? 0)
      },
      now: () => this.#opener.clock.now(),
    })
  }

  get current(): Session | undefined {
    return this.#current
  }

  /** Why there is no session, when the last dial has found no node. */
  get failure(): ConnectError | undefined {
    return this.#current === undefined ? this.#opener.failure : undefined
  }

  /** The node that answers questions, whether or not it can grant. */
  get node(): NodeName | undefined {
    return (this.#current ?? this.#search?.spare)?.opened.node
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

  /** A session for questions. It may be on a node that cannot grant, if no other node can. */
  async any(signal: AbortSignal | undefined): Promise<Session> {
    this.#assertReconnects()
    return this.#any(signal)
  }

  /** The present session or a new one, when a node can grant. */
  async next(signal: AbortSignal | undefined): Promise<Session> {
    this.#assertReconnects()
    return this.#session(signal)
  }

  #assertReconnects(): void {
    if (this.reconnect || this.#current !== undefined || this.#opening !== undefined) return
    throw new SessionClosedError(this.#newest?.ended ?? { reason: 'connection-lost' })
  }

  /** The present session, or the newest one. In that case a new one is opened for later calls. */
  last(): Session {
    if (this.#current !== undefined) return this.#current
    // Later calls get the reason when no session can be opened.
    this.next(undefined).catch(() => undefined)
    const last = this.#search?.spare ?? this.#newest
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
    // The first session then sends the unlocks that wait for the end of a backup. A persistent lock would stay otherwise.
    this.#second.close()
    for (const session of this.#open) session.close()
    await this.#opening?.catch(() => undefined)
  }

  #any(signal: AbortSignal | undefined): Promise<Session> {
    const found = this.#session(signal)
    const { answer } = this.#search ?? {}
    if (answer === undefined) return found
    // A session that can grant first becomes the present one, so that questions follow the earlier calls.
    const first = answer.then((session) => (session.canGrant ? found : session))
    return abortable(Promise.race([found, first]), signal)
  }

  async #session(signal: AbortSignal | undefined): Promise<Session> {
    if (this.#current !== undefined) return this.#current
    if (this.#opener.isClosed) throw new SessionClosedError({ reason: 'asked' })
    this.#opening ??= this.#openNext().finally(() => {
      this.#opening = undefined
    })
    return await abortable(this.#opening, signal)
  }

  /** Chooses the next session, opens the lockspaces there, and makes it the present one. */
  async #openNext(): Promise<Session> {
    const promoted = this.#promoted?.ended === undefined ? this.#promoted : undefined
    const session = promoted ?? (await this.#find())
    // This call always waits here. So `#opening` is set before `#replace` below looks at it.
    await this.#prepare(session)
    if (session.ended !== undefined) throw new SessionClosedError(session.ended)
    this.#current = session
    if (this.#promoted === session) this.#promoted = undefined
    this.#second.follow(session)
    // A promoted session continues the former ones already.
    if (session !== promoted && !this.#formers.has(session)) this.#continueIn(session)
    // The connection may have broken meanwhile, or the node may have begun to leave.
    if (!session.canGrant) this.#replace(session)
    return session
  }

  /** Listens for the end of the session, and opens the lockspaces in it. */
  async #prepare(session: Session): Promise<void> {
    this.#newest = session
    if (this.#opener.isClosed) session.close()
    if (session.ended !== undefined) return
    const openedAt = this.#opener.clock.now()
    session.onEnd((end) => this.#onEnd(session, end, this.#opener.clock.now() - openedAt))
    // An adrift session opens no lockspace. The next one continues it, with all that it has by now.
    if (this.#formers.has(session)) return
    const adrift = new Promise<void>((resolve) => session.onAdrift(resolve))
    await Promise.race([this.openSpaces.reopenIn(session), adrift])
  }

  /** The present session, when it has all locks of the former ones. */
  async afterMoves(): Promise<Session | undefined> {
    for (const former of this.#formers) {
      if (former.ended === undefined) await new Promise((resolve) => former.onEnd(resolve))
    }
    // The second session has the locks a moment before it becomes the present one.
    const isComing = this.#promoted !== undefined && this.#promoted.ended === undefined
    if (this.#current !== undefined || !isComing) return this.#current
    await this.next(undefined).catch(() => undefined)
    return this.afterMoves()
  }

  /** The session that has the backups. */
  get second(): Session | undefined {
    return [...this.#open].find((session) => this.#second.is(session))
  }

  /** The latest one first. It may have the locks above those that an earlier one still has. */
  #continueIn(session: Session): void {
    for (const former of [...this.#formers].reverse()) {
      if (former !== session) session.continue(former)
    }
  }

  async #find(): Promise<Session> {
    const { portsMax = 1, others } = this.#options
    const addresses = portsMax + Math.max(others?.tokens.size ?? 0, this.#isFollowing ? 1 : 0)
    const search = new SessionSearch({
      open: () => this.#opener.openAny(addresses, this.#formers.size),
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
    const openedAt = this.#opener.clock.now()
    this.#own.add(session)
    this.#newest ??= session
    this.#open.add(session)
    session.onEnd(() => {
      this.#open.delete(session)
      this.#formers.delete(session)
    })
    session.onLeaving((forMs) => this.#onLeaving(session, forMs))
    session.onBackups((news) => this.#second.hear(session, news))
    session.onAdrift(() => {
      if (this.#second.is(session)) session.abandon('the connection of the second session is lost')
      else {
        this.#opener.pace.broke(this.#opener.clock.now() - openedAt)
        this.#replace(session)
      }
    })
  }

  #onLeaving(session: Session, forMs: Millis): void {
    if (this.#second.is(session)) this.#second.close()
    if (this.#current !== session) return
    const leaving = { node: session.opened.node, forMs }
    for (const callback of this.#leavingCallbacks) {
      runCallbackSafely(() => callback(leaving), this.onCallbackError)
    }
    if (this.reconnect) void this.#moveFrom(session)
  }

  async #moveFrom(session: Session): Promise<void> {
    const { others, portsMax = 1 } = this.#options
    const status = others && (await statusAt(session).catch(() => undefined))
    if (status !== undefined) {
      this.#isFollowing = status.members.length > 1
      void others?.learn(status, this.#opener.closing)
    }
    if (this.#current !== session) return
    // An adrift session would end, although the same address may lead to another node.
    if (portsMax === 1 && !this.#isFollowing && !session.asFormer.isAdrift)
      session.abandon('the program knows no other node')
    this.#replace(session)
  }

  /** New calls go to the next session, which then continues this one. */
  #replace(session: Session): void {
    if (this.#current === session) this.#current = undefined
    this.#formers.add(session)
    // The second session has backups of the locks, and takes over at once.
    const second = this.#second.take(session)
    if (second !== undefined) {
      this.#promoted = second
      this.#continueIn(second)
    }
    this.#findHeir(session)
  }

  #findHeir(former: Session): void {
    this.#openAgain(former).catch((error: unknown) => former.abandon(String(error)))
  }

  /** Gets a session that continues this one. An opening that is under way may yield this very session, so it has to end first. */
  async #openAgain(former: Session): Promise<void> {
    await this.#opening?.catch(() => undefined)
    for (let tries = 1; ; tries += 1) {
      try {
        await this.next(undefined)
        return
      } catch (error) {
        if (this.#opener.isClosed) throw error
        // A node that has saved the locks may take longer to restart than `patienceMs`.
        const isAwaited = former.asFormer.isSaved && former.ended === undefined
        if (isAwaited) await this.#opener.pause(RESTART_PAUSE_MS)
        else if (!SessionClosedError.is(error) || tries >= REOPEN_TRIES) throw error
      }
    }
  }

  #onEnd(session: Session, end: SessionEnd, lastedMs: Millis): void {
    if (this.#current === session) this.#current = undefined
    if (end.reason === 'continued') return
    // The session may have ended during its move. The calls that it has not taken over still need an heir.
    for (const former of this.#formers) this.#findHeir(former)
    // A node that stops in order would have ended any session, so that does not count as a failure.
    if (end.reason !== 'node-stopped') this.#opener.pace.ended(lastedMs)
    for (const callback of this.#closedCallbacks) {
      runCallbackSafely(() => callback(end), this.onCallbackError)
    }
  }
}

/** The pause between two searches for a node that restarts. */
const RESTART_PAUSE_MS = 100

/** So many sessions in a row may end before they have taken the locks over. */
const REOPEN_TRIES = 4

function warn(error: unknown): void {
  process.emitWarning(error instanceof Error ? error : String(error), 'HoldfastCallbackWarning')
}
