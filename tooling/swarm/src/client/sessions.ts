/**
 * The sessions of a virtual client, one after the other. Some clients survive a broken connection and a leaving
 * node with their locks. The next session of such a client continues the former ones, as in the client library.
 * The library's `SessionKeeper` cannot do this job, because a world with virtual clients never waits for a promise.
 */
import type { Instant } from '@holdfast/primitives'
import type { SessionEvent, SessionOutput } from '@holdfast/session'
import { drawExponential } from '@holdfast/simulator'
import type { Completion } from '../base/completion.ts'
import { Violation } from '../checkers/checker.ts'
import type { ClientLock, ClientSetup } from './contract.ts'
import type { LockBook } from './lock-book.ts'
import type { ClientProcess } from './process.ts'
import { isOfBackups, Second } from './second.ts'
import { VirtualSession } from './session.ts'

const RETRY_MS = 50
/** Among so many of the newest sessions a thief chooses. */
const RECENT = 20

export interface SessionsSetup extends ClientSetup {
  readonly process: ClientProcess
  readonly book: LockBook
  /** Takes what the sessions report about calls and locks, and the end of the last session. */
  readonly hear: (output: SessionOutput, session: VirtualSession) => void
  /** As in `ConnectionEvents`. */
  readonly onExpired: (session: VirtualSession) => void
}

export class Sessions {
  current: VirtualSession | undefined
  /** Rises when the client has lost its sessions, and not when a session continues another. */
  life = 0
  readonly #setup: SessionsSetup
  readonly #formers = new Set<VirtualSession>()
  /** When the present session began. */
  #followedAt: Instant = Number.NEGATIVE_INFINITY
  readonly #second: Second = new Second(() => this.#create())
  /** A new session whose node cannot grant locks yet. */
  #next: VirtualSession | undefined
  #opened = 0
  readonly #numbers = { last: 0 }
  readonly #settled = new Set<number>()

  constructor(setup: SessionsSetup) {
    this.#setup = setup
  }

  /** True while some locks are moving to the next session. */
  get isMoving(): boolean {
    return this.#next !== undefined || this.#formers.size > 0 || this.current?.isAdrift === true
  }

  /** Until when the client may trust some lock, in its present session or by a backup. */
  get trustedUntil(): Instant {
    return Math.max(this.current?.trust.until ?? 0, this.#second.session?.trust.until ?? 0)
  }

  /** As in `BookSetup`. */
  backedUntil(lock: number): Instant {
    const { session } = this.#second
    return session?.hasBackup(lock) === true ? session.trust.until : 0
  }

  get isTrusted(): boolean {
    return this.current?.isTrusted === true || this.#second.session?.isTrusted === true
  }

  /** The session that has the lock, perhaps a former one that still has to hand it on. No lock: the present one. */
  homeOf(lock: ClientLock | undefined): VirtualSession | undefined {
    return [...this.#formers].find(({ trust }) => trust === lock?.home) ?? this.current
  }

  isHomeTrusted(lock: ClientLock): boolean {
    return this.homeOf(lock)?.isTrusted === true
  }

  open(): boolean {
    this.current ??= this.#create()
    return this.current !== undefined
  }

  #create(): VirtualSession | undefined {
    const { name, process, limits, now, at, connect, outliveMs, backups = false } = this.#setup
    const ticket = `ticket-${name}-${this.#opened}-of-the-swarm`
    const session: VirtualSession = new VirtualSession({
      client: name,
      process,
      limits,
      now,
      at,
      hear: (output) => this.#hear(output, session),
      ...(outliveMs === undefined
        ? {}
        : {
            machine: { survival: { ticket, outliveMs }, numbers: this.#numbers, backups },
            settled: this.#settled,
          }),
    })
    this.#opened += 1
    session.connection = connect(`${name}.${this.#opened}`, {
      onEvent: (event) => {
        if (event.kind === 'continued' && !event.isKnown && event.call > 0) this.#assertNotSaved()
        if (session.threadTakes(event)) return
        process.whenRunning(() => this.#read(event, session))
      },
      onExpired: () => {
        if (session === this.current && !this.isMoving) this.#setup.onExpired(session)
      },
      onCut: () => process.whenRunning(() => session.put({ kind: 'disconnected', reason: 'cut' })),
    })
    if (session.connection === undefined) return undefined
    session.awaitOpening()
    if (outliveMs !== undefined && (outliveMs > 0 || backups)) this.#cutLater(session)
    return session
  }

  #read(event: SessionEvent, session: VirtualSession): void {
    session.put({ kind: 'event', event })
    if (session === this.current)
      this.#setup.book.orphans.onEvent(event, session, this.#numbers.last)
  }

  /** The next start of a node does not know the former session. Then the client must not trust a saved lock any more. */
  #assertNotSaved(): void {
    const [former, other] = this.#formers
    if (former?.isSaved !== true || other !== undefined || former.heirs > 1 || !former.isTrusted)
      return
    for (const { home, granted, unlocking, lock } of this.#setup.book.locks.values()) {
      if (home !== former.trust || granted === undefined || unlocking) continue
      const text = `${this.#setup.name} trusts lock ${lock}, which its node has not kept`
      throw new Violation('client-session', text)
    }
  }

  /** Cuts the connection after a random time. The node may hear of it, or not. */
  #cutLater(session: VirtualSession): void {
    const { random, now, at, process, outliveMs, connectionMs = 4_000 } = this.#setup
    at(now() + drawExponential(random, connectionMs), () => {
      const isUsed = session === this.current || this.#second.is(session)
      if (!isUsed || session.hasEnded || this.#setup.isClosing()) return
      // On one machine only a running program can lose its connection: it ends the connection itself.
      if (outliveMs === 0 && (!process.runs || process.isBlocked)) return
      this.#cut(session)
    })
  }

  #cut(session: VirtualSession): void {
    const { random, now, at, process, outliveMs, tunnelMs } = this.#setup
    const isOwn = outliveMs === 0
    const hear = (): void =>
      process.whenRunning(() => session.put({ kind: 'disconnected', reason: 'cut', isOwn }))
    const hasTunnel = tunnelMs !== undefined && outliveMs !== 0
    const lateMs = hasTunnel ? tunnelMs : 50
    session.connection?.cut(random.chance(1, 2) ? random.below(lateMs) : undefined)
    if (hasTunnel) at(now() + random.below(lateMs), hear)
    else hear()
  }

  #hear(output: SessionOutput, session: VirtualSession): void {
    if (isOfBackups(output)) this.#second.hearOfBackups(session, output)
    else if (this.#second.is(session)) this.#second.hear(output)
    else if (session === this.#next) this.#hearOfNext(output, session)
    else if (isLostAlone(output) && !session.hasEnded) this.#loseAlone(output.lock)
    else if (output.kind === 'moved') this.#move(output.lock, session)
    else if (output.kind === 'continued') {
      for (const former of this.#formers) former.put({ kind: 'tick' })
    } else if (output.kind === 'adrift' || (output.kind === 'leaving' && this.#survives)) {
      this.#moveOn(session)
    } else if (this.#formers.has(session)) this.#hearOfFormer(output, session)
    else this.#setup.hear(output, session)
  }

  /** The session has lost its connection, or its node leaves. */
  #moveOn(session: VirtualSession): void {
    if (session !== this.current) return
    this.#loseTurns()
    const second = this.#second.take(session)
    if (second !== undefined) this.#follow(second)
    // A node that leaves says so at once. When all of them leave, the client must not run in circles.
    else if (this.#setup.now() - this.#followedAt < RETRY_MS) this.#tryLater()
    else this.#find()
  }

  #hearOfNext(output: SessionOutput, session: VirtualSession): void {
    if (output.kind === 'ended' || output.kind === 'leaving') this.#giveUpNext()
    if (output.kind !== 'authority') return
    this.#follow(session)
    // The node of the former session may never have been able to grant.
    this.#setup.hear(output, session)
  }

  #hearOfFormer(output: SessionOutput, session: VirtualSession): void {
    if (output.kind === 'completed') this.#loseUnanswered(output.completion)
    if (output.kind === 'lost') {
      const { locks, orphans } = this.#setup.book
      const lock = locks.get(output.lock)
      // The session may have had only a backup of the lock.
      if (lock?.home !== session.trust) return
      if (lock.persistent === true) orphans.add(lock, 'loss')
      if (output.end.reason === 'continued') this.#assertNotLeftBehind(output.lock, session)
      this.lose(output.lock)
    } else if (output.kind === 'ended') {
      this.#formers.delete(session)
      session.cut(0)
    } else this.#setup.hear(output, session)
  }

  /** The node may have granted a new lock whose answer is lost. */
  #loseUnanswered({ call, lock: number, outcome }: Completion): void {
    const lock = this.#setup.book.locks.get(number)
    const isNew = lock?.granted === undefined && lock?.pending?.call === call
    if (isNew && (outcome === 'lost' || outcome === 'unknown')) this.lose(number)
  }

  /** A move loses no lock, unless the lock had reached an earlier heir, and was lost with that one. */
  #assertNotLeftBehind(number: number, { heirs }: VirtualSession): void {
    const { book, name } = this.#setup
    if (heirs > 1 || book.locks.get(number)?.unlocking !== false) return
    throw new Violation('client-session', `${name} lost lock ${number} in a completed move`)
  }

  get #survives(): boolean {
    return this.#setup.outliveMs !== undefined
  }

  #move(number: number, to: VirtualSession): void {
    for (const former of this.#formers) if (former.gaveAway(number)) to.took(number)
    const { book, tell, now } = this.#setup
    const lock = book.locks.get(number)
    if (lock === undefined) return
    lock.home = to.trust
    tell.onMoved({ at: now(), belief: lock.belief })
    // The former session may have adopted an orphan unheard.
    if (lock.pending?.kind === 'adopt') tell.onAdopting(lock.belief, 'unheard')
  }

  /** The lock may have been on its way from a former session. */
  #loseAlone(number: number): void {
    for (const former of this.#formers) former.gaveAway(number)
    this.lose(number)
  }

  lose(number: number): void {
    const lock = this.#setup.book.locks.get(number)
    const { incarnation } = this.current?.connection ?? {}
    if (lock !== undefined && incarnation !== undefined) this.#setup.book.lose(lock, incarnation)
  }

  /**
   * A request may reach its queue late during a move. Worlds with programs check the places of queued requests.
   */
  #loseTurns(): void {
    const { book } = this.#setup
    for (const lock of book.locks.values()) if (lock.granted === undefined) book.waitsNoMore(lock)
  }

  /** Looks for a node that can grant locks, to continue the present session there. */
  #find(): void {
    const { current } = this
    if (this.#next !== undefined || current === undefined || current.hasEnded) return
    const next = this.#create()
    this.#next = next
    if (next === undefined) this.#tryLater()
    else this.#waitForAuthority(next)
  }

  /** A witness never can grant. The client library goes on to other addresses meanwhile: see `SessionSearch`. */
  #waitForAuthority(next: VirtualSession): void {
    const { now, at, process, limits } = this.#setup
    at(now() + 10 * limits.pingMsMax, () =>
      process.whenRunning(() => {
        if (this.#next === next) this.#giveUpNext()
      }),
    )
  }

  #tryLater(): void {
    const { now, at, process } = this.#setup
    const { life } = this
    at(now() + RETRY_MS, () =>
      process.whenRunning(() => {
        if (this.life === life) this.#find()
      }),
    )
  }

  #giveUpNext(): void {
    const next = this.#next
    this.#next = undefined
    next?.cut(0)
    this.#tryLater()
  }

  #follow(next: VirtualSession): void {
    const { current } = this
    this.#second.end(0)
    // The second session may have become ready while the client opened another one.
    if (this.#next !== next) this.#next?.cut(0)
    this.#next = undefined
    this.#followedAt = this.#setup.now()
    if (current !== undefined) this.#formers.add(current)
    this.current = next
    for (const former of [...this.#formers].reverse()) next.continue(former)
    this.#steal(next)
  }

  /** Tries to continue the session of another client with a guessed secret, which must fail. */
  #steal({ connection }: VirtualSession): void {
    const { random } = this.#setup
    if (connection === undefined || !random.chance(3, 4)) return
    // The newest sessions most likely still exist.
    const { node, session: own } = connection
    const session = `${node}/${own - random.below(Math.min(own, RECENT))}`
    connection.call({ kind: 'continue', call: 0, session, ticket: 'a-guess-of-a-thief' })
  }

  /** The client has finished, and tells both nodes. */
  close(): void {
    this.#second.session?.put({ kind: 'close' })
    this.current?.put({ kind: 'close' })
  }

  /** The client has lost its session or dies, so its other sessions end, too. */
  end(tellAfterMs: number | undefined): void {
    this.life += 1
    const all = [this.current, this.#next, ...this.#formers]
    this.current = undefined
    this.#next = undefined
    this.#formers.clear()
    for (const session of all) session?.cut(tellAfterMs)
    this.#second.end(tellAfterMs)
  }
}

/** True for a loss that the session survives: an operator has taken the lock, or a crashed node had not saved it. */
function isLostAlone(output: SessionOutput): output is SessionOutput & {
  readonly kind: 'lost'
  readonly end: { readonly reason: 'revoked' | 'connection-lost' }
} {
  return output.kind === 'lost' && ['revoked', 'connection-lost'].includes(output.end.reason)
}
