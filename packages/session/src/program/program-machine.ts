import type { Instant } from '@holdfast/primitives'
import { NodeSearch } from '../connection/node-search.ts'
import { Scheduler } from '../ledger/scheduler.ts'
import type { RoutedOptions } from '../machine/machine-interface.ts'
import { RoutedSession } from '../machine/session-machine.ts'
import type { SessionEnd } from '../model/end-reasons.ts'
import { type SearchOutput, SessionSearch } from './session-search.ts'

/** An action for the driver. Each session has outputs of its own, too. */
export type ProgramOutput =
  | SearchOutput
  /** The session or the deadline may have changed. */
  | { readonly kind: 'reviewed' }

interface ProgramOptions {
  /** With false the program ends with its first session. */
  readonly reconnect: boolean
  /** How many addresses the driver tries in turn. */
  readonly addresses: () => number
}

/**
 * A program's session and its successors, as a pure state machine. Only one has locks at a time. Others exist while the
 * program looks for a node that can grant.
 *
 * The driver gives an input to the session that it is for. Then it performs the outputs of the sessions and of this
 * machine, and begins the calls that the scheduler admits.
 */
export class ProgramMachine {
  readonly outputs: ProgramOutput[] = []
  readonly scheduler: Scheduler = new Scheduler(() => {
    const { session } = this.sessions
    // A session that fails over does not count, because it gets no new names meanwhile.
    return session !== undefined && !session.isBetweenNodes && session.failover.isCrowded
  })
  readonly sessions: SessionSearch
  /** Why the program will get no further session. */
  ended: SessionEnd | undefined
  readonly #options: ProgramOptions
  readonly #search = new NodeSearch()
  readonly #numbers = { last: 0 }
  #sessions: readonly RoutedSession[] = []
  /** The sessions that wait for their first pong. */
  readonly #candidates = new Set<RoutedSession>()
  #isReviewing = false

  constructor(options: ProgramOptions) {
    this.#options = options
    this.sessions = new SessionSearch(this.#search, options.addresses, (output) =>
      this.outputs.push(output),
    )
  }

  /** The session for new locks; `undefined` during a failover, and while its node leaves. */
  get current(): RoutedSession | undefined {
    const { session } = this.sessions
    const isWaiting = session?.isFailingOver || (session?.isLeaving && this.#options.reconnect)
    return isWaiting ? undefined : session
  }

  /** Answers `dial`, and returns the session for that port. */
  onDialed(given: RoutedOptions): RoutedSession {
    const session = new RoutedSession({
      ...given,
      ...{ numbers: this.#numbers, scheduler: this.scheduler, search: this.#search },
      onChange: (now) => this.review(now),
    })
    this.#sessions = [...this.#sessions, session]
    if (this.ended !== undefined) session.stop({ reason: 'asked' })
    else this.#candidates.add(session)
    return session
  }

  /** Answers `chosen`. */
  onPrepared(session: RoutedSession): void {
    this.sessions.onPrepared(session, this.#options.reconnect)
  }

  close(): void {
    this.#end({ reason: 'asked' })
    for (const session of this.#sessions.toReversed()) session.stop({ reason: 'asked' })
  }

  #end(end: SessionEnd): void {
    this.ended = end
    this.sessions.isSearching = false
    this.outputs.push({ kind: 'failed', end })
  }

  deadline(): Instant | undefined {
    return this.sessions.deadline()
  }

  /** Takes each step that is due. Call this at the deadline, and after each input of this machine. */
  review(now: Instant): void {
    if (this.#isReviewing) return
    this.#isReviewing = true
    do {
      this.#sessions = this.#sessions.filter(({ ended }) => ended === undefined)
      this.#reviewSearch(now)
      for (const { failover } of this.#sessions) this.scheduler.run(failover.sender, now)
      this.scheduler.runDue(now)
    } while (this.#sessions.some(({ ended }) => ended))
    this.#isReviewing = false
    if (this.outputs.at(-1)?.kind !== 'reviewed') this.outputs.push({ kind: 'reviewed' })
  }

  #reviewSearch(now: Instant): void {
    const { sessions } = this
    sessions.review(now)
    for (const session of this.#candidates) {
      if (!session.opened && !session.ended) continue
      this.#candidates.delete(session)
      sessions.onCandidate(session, now)
    }
    sessions.elapse(now)
    const isOver = !this.#options.reconnect && !sessions.session && !sessions.isSearching
    if (isOver && this.ended === undefined)
      this.#end(sessions.newest?.ended ?? { reason: 'connection-lost' })
  }
}
