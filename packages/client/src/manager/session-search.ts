/**
 * Looks for a node that can grant locks. A node cannot while it leaves, or before it is a member of a cluster
 * with a quorum.
 *
 *     address ──► session ──► can its node grant? ── yes ──► found; the search is over
 *                                    └── no ──► standby: answers queries, may qualify later
 */

import { delay } from '@holdfast/transport/timers'
import { backoffMs } from '../base/retry.ts'
import type { Session } from '../session/session.ts'

const PAUSE_MS_MAX = 2_000

/** How long a search waits for a node that cannot grant yet, before it offers the session for queries. */
const START_MS = 100

export interface SessionSearchOptions {
  /** Opens a session on the next address. */
  readonly open: () => Promise<Session>
  /** How many addresses there are. */
  readonly addresses: number
  /** Ends the pauses. The caller then lets `open` reject. */
  readonly signal: AbortSignal
}

export class SessionSearch {
  readonly #options: SessionSearchOptions
  readonly #found = Promise.withResolvers<Session>()
  #answer = newAnswer()
  #isAnswered = false
  #standby: Session | undefined
  #isOver = false

  constructor(options: SessionSearchOptions) {
    this.#options = options
    void this.#run()
  }

  /** A session on a node that can grant. Rejects when no node can be reached. */
  get found(): Promise<Session> {
    return this.#found.promise
  }

  /** The same session, or the standby once every address has been tried. */
  get answer(): Promise<Session> {
    return this.#answer.promise
  }

  /** An open session on a node that cannot grant yet. */
  get standby(): Session | undefined {
    return this.#isStandbyOpen ? this.#standby : undefined
  }

  async #run(): Promise<void> {
    const { addresses, signal } = this.#options
    for (let tried = 1; !this.#isOver; tried += 1) {
      try {
        this.#take(await this.#options.open())
      } catch (error) {
        if (signal.aborted || !this.#isStandbyOpen) this.#fail(error)
      }
      if (tried >= addresses && !this.#isOver) await this.#pause(tried - addresses)
    }
  }

  #fail(error: unknown): void {
    this.#isOver = true
    this.#found.reject(error)
    this.#answer.reject(error)
  }

  get #isStandbyOpen(): boolean {
    const standby = this.#standby
    return standby !== undefined && standby.ended === undefined
  }

  #take(session: Session): void {
    if (session.canGrant) this.#end(session)
    else if (this.#isStandbyOpen) session.close()
    else {
      this.#standby = session
      session.onEnd(() => this.#forgetAnswer(session))

      void session.authorityOrEnd.then(() => {
        if (session.canGrant) this.#end(session)
      })
    }
  }

  /** The standby has lost its connection. A caller that is still waiting gets the next standby. */
  #forgetAnswer(standby: Session): void {
    if (standby !== this.#standby || this.#isOver || !this.#isAnswered) return
    this.#isAnswered = false
    this.#answer = newAnswer()
  }

  #end(session: Session): void {
    // The standby may have qualified while another session was being opened.
    if (this.#isOver) session.close()
    else {
      this.#isOver = true
      if (this.#standby !== session) this.standby?.close()
      this.#found.resolve(session)
      this.#answer.resolve(session)
    }
  }

  async #pause(round: number): Promise<void> {
    const { signal } = this.#options
    const standby = this.#standby
    if (standby === undefined) return
    const end = standby.authorityOrEnd
    // A node that has just started can grant within moments. Waiting hides that transient state from the
    // program.
    if (round === 0) await Promise.race([end, delay(START_MS)])
    if (this.#isOver || !this.#isStandbyOpen) return
    this.#isAnswered = true
    this.#answer.resolve(standby)
    // Also a single address may lead to another node next time.
    const pauseMs = Math.min(PAUSE_MS_MAX, backoffMs(50, round, 6))
    await Promise.race([end, delay(pauseMs, undefined, { signal }).catch(() => undefined)])
  }
}

function newAnswer(): PromiseWithResolvers<Session> {
  const answer = Promise.withResolvers<Session>()
  // If no caller waits for the answer, its error is not needed: callers of `found` get it.
  answer.promise.catch(() => undefined)
  return answer
}
