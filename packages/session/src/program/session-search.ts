/**
 * Chooses the current session, which takes new locks and fails over by itself. Its node must be able to grant. A node
 * cannot while it leaves, or before it is a member of a cluster with a quorum.
 *
 *     dial ──► candidate ──► can it grant? ── yes ──► chosen ── lockspaces reopened ──► current
 *                                 └── no ──► observer: answers queries, and may qualify later
 */
import { earliestOf, type Instant, type Millis } from '@holdfast/primitives'
import type { NodeSearch } from '../connection/node-search.ts'
import type { RoutedSession } from '../machine/session-machine.ts'
import type { SessionEnd } from '../model/end-reasons.ts'

/** Why there is no session: the last one has ended, or the driver's dial has failed. */
type Failure = { readonly end: SessionEnd } | { readonly error: unknown }

export type SearchOutput =
  /** Open a port to the next address. */
  | { readonly kind: 'dial'; readonly target?: undefined }
  /** Reopen the program's lockspaces in this session. */
  | { readonly kind: 'chosen'; readonly session: RoutedSession }
  /** The search has given up. */
  | ({ readonly kind: 'failed' } & Failure)

/** A node that has just started can grant within moments. So an observer gets queries only after this time. */
const START_MS: Millis = 100
/** A node that stops may accept a connection and end it at once. It may take this long until it is gone. */
const STOPPING_MS: Millis = 2_000
/** How long an observer with a request gets to qualify, after another node has. */
const GRACE_MS: Millis = 3_000

/**
 * The search goes on after these ends of a session that opens. A program that blocks has learned nothing about the nodes,
 * and it waits for a node that loses its quorum, as for one that has none yet.
 */
function isTransient({ reason }: SessionEnd): boolean {
  return reason === 'stalled' || reason === 'session-expired' || reason === 'authority-lost'
}

/**
 * `enqueue` does not wait for a current session, so an observer or the chosen session may get a lock. The search must not
 * close such a session: it becomes the current one, and then fails over like any other.
 */
function qualifies(session: RoutedSession): boolean {
  return session.canGrant || session.ledger.heldCount > 0
}

/** Closing the session would end a lock, or a request for one. */
function isInUse(session: RoutedSession | undefined): boolean {
  return session !== undefined && session.ended === undefined && session.ledger.locks.size > 0
}

export class SessionSearch {
  session: RoutedSession | undefined
  /** The last chosen session, even if it has ended. Before that, the first one that has opened. */
  newest: RoutedSession | undefined
  observer: RoutedSession | undefined
  /** True when each address has been tried, so that queries should wait no longer. */
  isObserverOffered = false
  isSearching = false
  readonly #put: (output: SearchOutput) => void
  readonly #addresses: () => number
  readonly #search: NodeSearch
  #chosen: RoutedSession | undefined
  #offerAt: Instant | undefined
  #graceUntil: Instant | undefined
  #isGraceOver = false
  /** The attempts in a row that have opened no session. */
  #errors: { readonly count: number; readonly since: Instant } | undefined

  constructor(search: NodeSearch, addresses: () => number, put: (output: SearchOutput) => void) {
    this.#addresses = addresses
    this.#put = put
    this.#search = search
  }

  want(): void {
    if (this.session !== undefined || this.isSearching) return
    this.isSearching = true
    this.#errors = undefined
    this.#search.restart(this)
  }

  onNotDialed(failure: Failure, now: Instant): void {
    this.#search.of(this).isDialing = false
    if (!this.isSearching || this.#chosen !== undefined) return
    if ('end' in failure && isTransient(failure.end)) {
      this.#tryNext(now)
      return
    }
    const { count, since } = this.#errors ?? { count: 0, since: now }
    this.#errors = { count: count + 1, since }
    this.#tryNext(now)
    const isStopping =
      'end' in failure &&
      ['connection-lost', 'node-stopped', 'node-evicted'].includes(failure.end.reason)
    const mayPass = isStopping && now - since < STOPPING_MS
    if (count + 1 >= this.#addresses() && !mayPass && !this.observer) this.#giveUp(failure, now)
  }

  /** `mustGrant`: false for a program that will open no other session. */
  onPrepared(session: RoutedSession, mustGrant: boolean): void {
    if (session !== this.#chosen) return
    this.#chosen = undefined
    // The node may have begun to leave meanwhile.
    const isWanted = session.canGrant || session.isFailingOver || isInUse(session)
    if (mustGrant && !isWanted) session.stop({ reason: 'asked' })
    else this.session = session
    this.isSearching = this.session === undefined
  }

  review(now: Instant): void {
    const end = (this.session ?? this.#chosen)?.ended
    if (end !== undefined) this.#onEnded(end, now)
    if (this.observer?.ended) this.#dropObserver()
    if (this.observer && qualifies(this.observer)) this.#choose(this.observer, now)
  }

  /** Ends the pauses that last until then. */
  elapse(until: Instant): void {
    if (until >= (this.#offerAt ?? Infinity)) {
      this.#offerAt = undefined
      this.isObserverOffered = true
    }
    if (until >= (this.#graceUntil ?? Infinity)) {
      this.#graceUntil = undefined
      this.#isGraceOver = true
      this.#search.restart(this)
    }
    if (this.#mayDial && this.#search.takeDial(this, until)) this.#put({ kind: 'dial' })
  }

  deadline(): Instant | undefined {
    const dialAt = this.#mayDial ? this.#search.dialAt(this) : undefined
    return earliestOf(earliestOf(this.#offerAt, this.#graceUntil), dialAt)
  }

  get #mayDial(): boolean {
    return this.isSearching && this.#chosen === undefined && this.#offerAt === undefined
  }

  onCandidate(candidate: RoutedSession, now: Instant): void {
    this.#search.of(this).isDialing = false
    if (candidate.ended !== undefined) this.onNotDialed({ end: candidate.ended }, now)
    // The observer may have qualified meanwhile.
    else if (!this.isSearching || this.#chosen) candidate.stop({ reason: 'asked' })
    else if (candidate.canGrant && !this.#awaitsObserver(now)) this.#choose(candidate, now)
    else {
      if (this.observer !== undefined) candidate.stop({ reason: 'asked' })
      this.observer ??= candidate
      this.newest ??= candidate
      this.#errors = undefined
      this.#tryNext(now)
    }
  }

  /** Once one node can grant, a starting node soon can, too, and a session at a leaving node soon fails over. */
  #awaitsObserver(now: Instant): boolean {
    if (this.#isGraceOver || !isInUse(this.observer)) return false
    this.#graceUntil ??= now + GRACE_MS
    return now < this.#graceUntil
  }

  /** Also a single address may lead to another node next time. */
  #tryNext(now: Instant): void {
    const addresses = this.#addresses()
    this.#search.onFailed(this, 'home', now, addresses - 1)
    const { failures } = this.#search.of(this)
    if (this.observer && !this.isObserverOffered && failures >= addresses)
      this.#offerAt = now + (failures === addresses ? START_MS : 0)
  }

  #choose(session: RoutedSession, now: Instant): void {
    if (session !== this.observer) this.observer?.stop({ reason: 'asked' })
    this.#dropObserver()
    this.#chosen = session
    this.#search.of(this).foundAt = now
    this.newest = session
    this.#put({ kind: 'chosen', session })
  }

  #dropObserver(): void {
    this.observer = undefined
    this.isObserverOffered = false
    this.#offerAt = undefined
    this.#graceUntil = undefined
    this.#isGraceOver = false
  }

  #onEnded(end: SessionEnd, now: Instant): void {
    // A graceful shutdown would have ended any session, so it does not count.
    if (end.reason !== 'node-stopped') this.#search.onEnded(this, 'session', now)
    if (this.#chosen !== undefined && !isTransient(end)) this.#giveUp({ end }, now)
    this.session = undefined
    this.#chosen = undefined
  }

  #giveUp(failure: Failure, now: Instant): void {
    this.isSearching = false
    const attempts = this.#search.of(this)
    attempts.notBefore = Math.max(attempts.notBefore, now + START_MS)
    this.#put({ kind: 'failed', ...failure })
  }
}
