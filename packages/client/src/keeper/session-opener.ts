import { randomBytes } from 'node:crypto'
import type { SessionPort } from '@holdfast/session'
import {
  type ClientLimits,
  clientLimits,
  type SessionMachineOptions,
  ticketOf,
} from '@holdfast/session'
import { delay } from '@holdfast/transport/timers'
import { type ConnectError, SessionClosedError } from '../base/errors.ts'
import type { ClusterOptions } from '../session/cluster-options.ts'
import { openSession, type Session } from '../session/session.ts'
import type { SessionClock } from '../session/session-driver.ts'
import { systemClock } from '../session/system-clock.ts'
import { ReopenPace } from './reopen-pace.ts'

/** What the opener needs from the keeper of the sessions. */
interface Keeper {
  readonly reconnect: boolean
  readonly onCallbackError: (error: unknown) => void
  readonly backUp: (first: Session, lock: number) => Promise<boolean>
  /** The opener calls this function with each new session, before any caller gets that session. */
  onOpened(session: Session): void
}

/** Opens the sessions of one cluster. The opener dials, tries the next node after a failure, and pauses between attempts. */
export class SessionOpener {
  readonly clock: SessionClock
  readonly pace: ReopenPace = new ReopenPace()
  /** Why the last dial has found no node; `undefined` once a dial has found one. */
  failure: ConnectError | undefined
  readonly #options: ClusterOptions
  readonly #keeper: Keeper
  readonly #limits: ClientLimits
  readonly #closing = new AbortController()
  readonly #numbers = { last: 0 }
  #openSignal: AbortSignal | undefined
  #isClosed = false

  constructor(options: ClusterOptions, firstSignal: AbortSignal | undefined, keeper: Keeper) {
    this.#options = options
    this.#keeper = keeper
    this.#limits = clientLimits(options.limits)
    this.clock = options.clock ?? systemClock()
    this.#openSignal = firstSignal
  }

  /** Ends a pause or a dial when the program closes the cluster. */
  get closing(): AbortSignal {
    return this.#closing.signal
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** The program's signal is only for the first session, and must not abort later ones. */
  forgetFirstSignal(): void {
    this.#openSignal = undefined
  }

  close(): void {
    this.#isClosed = true
    this.#closing.abort(new SessionClosedError({ reason: 'asked' }))
  }

  async pause(pauseMs: number): Promise<void> {
    // Only `close` ends the pause early, and the next line checks that.
    await delay(pauseMs, undefined, { signal: this.#closing.signal }).catch(() => undefined)
    if (this.#isClosed) throw new SessionClosedError({ reason: 'asked' })
  }

  /** Opens a session on the next node that accepts it. `formers` counts the sessions that wait to be continued. */
  async openAny(addresses: number, formers: number): Promise<Session> {
    // Earlier failures must not delay a move for long: the trust in the locks runs out meanwhile.
    const moveMs = Math.max(this.pace.movePauseMs, (formers - 1) * BROKEN_PAUSE_MS)
    const pauseMs = formers === 0 ? this.pace.pauseMs : moveMs
    if (pauseMs > 0) await this.pause(pauseMs)
    const since = this.clock.now()
    for (let failures = 1; ; failures += 1) {
      try {
        return await this.openOne()
      } catch (error) {
        const mayPass = isStopping(error) && this.clock.now() - since < STOPPING_MS
        if (this.#isClosed || (failures >= addresses && !mayPass)) throw error
        if (failures >= addresses) await this.pause(50 * failures)
      }
    }
  }

  async openOne(): Promise<Session> {
    const { signal } = this.#closing
    const first = this.#openSignal
    const port = await this.#options.openPort(
      first === undefined ? signal : AbortSignal.any([signal, first]),
      this.#options.others?.tokens,
      (error) => {
        this.failure = error
      },
    )
    this.failure = undefined
    const { onCallbackError, backUp, reconnect } = this.#keeper
    const { name, backUpFirst = false } = this.#options
    const limits = this.#limits
    const session = await openSession({
      port,
      limits,
      clock: this.clock,
      name,
      onCallbackError,
      backUp,
      backUpFirst,
      signal,
      ...(reconnect ? { machine: this.#survivalOn(port) } : {}),
    })
    this.#keeper.onOpened(session)
    return session
  }

  #survivalOn({ outliveMs = 0, mayBreak = false }: SessionPort): SessionMachineOptions {
    const ticket = ticketOf({ secret: randomBytes(24).toString('hex'), lasts: false })
    const backups = (this.#options.portsMax ?? 1) > 1 || this.#options.others !== undefined
    return { survival: { ticket, outliveMs }, numbers: this.#numbers, backups, mayBreak }
  }
}

/** Each connection that breaks during a move adds this pause. It is short, because the trust in the locks runs out. */
const BROKEN_PAUSE_MS = 20

/** A node that stops may accept a connection and end it at once. It may take this long until it is gone. */
const STOPPING_MS = 2_000

function isStopping(error: unknown): boolean {
  if (!SessionClosedError.is(error)) return false
  return error.reason === 'connection-lost' || error.reason === 'node-stopped'
}
