import type { ClientLimits, SessionPort } from '@holdfast/session'
import { clientLimits, secretOfBranch } from '@holdfast/session/internal'
import { delay } from '@holdfast/transport/timers'
import { type ConnectError, SessionClosedError } from '../base/errors.ts'
import { eitherSignal } from '../base/on-abort.ts'
import type { DialBranch } from '../connection/direct.ts'
import type { DialNext } from '../connection/driver.ts'
import { CallOrder } from '../session/call-order.ts'
import type { ClusterOptions } from '../session/cluster-options.ts'
import { type OpenSessionOptions, openSession, type Session } from '../session/session.ts'
import { newSecret, type SessionClock } from '../session/session-driver.ts'
import { SharedDeadlockParty } from '../session/shared-deadlock-party.ts'
import { systemClock } from '../session/system-clock.ts'
import { Branches, type BranchesContext, outlivesNode } from './branches.ts'
import { ReopenBackoff } from './reopen-backoff.ts'

/** What the opener needs from the session manager. */
interface ManagerHooks {
  readonly reconnect: boolean
  readonly dialBranch: DialBranch | undefined
  readonly onCallbackError: (error: unknown) => void
  /** Discovers other nodes. `onChange` is called before they have been probed. */
  readonly learn: (session: Session, onChange?: () => void) => Promise<void>
  /** The opener calls this function with each new session, before any caller gets that session. */
  onOpened(session: Session): void
}

type OwnOptions = Pick<
  OpenSessionOptions,
  'order' | 'party' | 'isRelied' | 'keepsSpare' | 'branchOf'
> & {
  readonly secret: string
}

/** Opens the sessions of one cluster. The opener dials, tries the next node after a failure, and pauses between attempts. */
export class SessionOpener {
  readonly clock: SessionClock
  readonly backoff: ReopenBackoff = new ReopenBackoff()
  /** Why the last dial has found no node; `undefined` once a dial has found one. */
  failure: ConnectError | undefined
  readonly #options: ClusterOptions
  readonly #manager: ManagerHooks
  readonly #limits: ClientLimits
  readonly #closing = new AbortController()
  readonly #branches = new WeakMap<Session, Branches>()
  readonly #numbers = { last: 0 }
  #openSignal: AbortSignal | undefined
  #isClosed = false

  constructor(
    options: ClusterOptions,
    firstSignal: AbortSignal | undefined,
    manager: ManagerHooks,
  ) {
    this.#options = options
    this.#manager = manager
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

  /** Opens a session on the next node that accepts it. */
  async openAny(addresses: number): Promise<Session> {
    if (this.backoff.pauseMs > 0) await this.pause(this.backoff.pauseMs)
    const since = this.clock.now()
    for (let failures = 1; ; failures += 1) {
      try {
        return await this.#openOne()
      } catch (error) {
        const mayPass = isStopping(error) && this.clock.now() - since < STOPPING_MS
        if (this.#isClosed || (failures >= addresses && !mayPass)) throw error
        if (failures >= addresses) await this.pause(50 * failures)
      }
    }
  }

  /** `undefined` for a session that opens no branches. */
  branchesOf(session: Session): Branches | undefined {
    return this.#branches.get(session)
  }

  async #openOne(): Promise<Session> {
    const { dialBranch, learn } = this.#manager
    const port = await this.#dial(eitherSignal(this.#openSignal, this.closing))
    const shared = {
      order: new CallOrder(dialBranch !== undefined),
      party: new SharedDeadlockParty(),
    }
    const own = { ...shared, secret: newSecret() }
    let branches: Branches | undefined
    const isRelied = (): boolean => (branches?.inUse.length ?? 0) > 0
    const first = await this.#openOn(port, { ...own, isRelied })
    if (dialBranch !== undefined) {
      const open = this.#branchOpener(dialBranch, { ...own, branchOf: first, keepsSpare: true })
      branches = new Branches({ ...shared, first, open, now: () => this.clock.now() })
      this.#branches.set(first, branches)
    }
    // A thread must know the other nodes before the program has a lock, because the program may block from then on.
    if (port.setOthers === undefined) return first
    await new Promise<void>((resolve) => void learn(first, resolve).then(resolve))
    if (first.ended !== undefined) throw new SessionClosedError(first.ended)
    return first
  }

  #branchOpener(dial: DialBranch, own: OwnOptions): BranchesContext['open'] {
    let count = 0
    return (node, status) =>
      dial(node, status, this.closing).then((port) => {
        if (!outlivesNode(port)) {
          const reason = 'with this outliveMs, a branch could not fail over'
          port.close(reason)
          throw new Error(reason)
        }
        count += 1
        return this.#openOn(port, { ...own, secret: secretOfBranch(own.secret, count) })
      })
  }

  async #openOn(port: SessionPort, own: OwnOptions): Promise<Session> {
    const { onCallbackError, learn } = this.#manager
    const { name, backUpFirst = false } = this.#options
    const shared = { limits: this.#limits, clock: this.clock, numbers: this.#numbers }
    const session = await openSession({
      ...shared,
      ...own,
      port,
      dial: this.#dialForMoves(port),
      name,
      onCallbackError,
      learn,
      backUpFirst,
      signal: this.closing,
    })
    this.#manager.onOpened(session)
    return session
  }

  async #dial(signal: AbortSignal, onFailedMove?: () => void): Promise<SessionPort> {
    const { openPort, others } = this.#options
    const onFailed = (error: ConnectError): void => {
      this.failure = error
      onFailedMove?.()
    }
    const port = await openPort(signal, others?.tokens, onFailed, onFailedMove !== undefined)
    this.failure = undefined
    return port
  }

  /**
   * No failover dial is needed for an embedded node, which dies with the program, or for a threaded port,
   * which fails over by itself.
   */
  #dialForMoves({ shortcut, isEmbedded, readNews, lasts }: SessionPort): DialNext | undefined {
    if (isEmbedded) return undefined
    if (!this.#manager.reconnect || (shortcut ?? readNews) !== undefined || lasts) return undefined
    return (signal, onFailed) => this.#dial(signal, onFailed)
  }
}

/** A node that stops may accept a connection and end it at once. It may take this long until it is gone. */
const STOPPING_MS = 2_000

function isStopping(error: unknown): boolean {
  if (!SessionClosedError.is(error)) return false
  return error.reason === 'connection-lost' || error.reason === 'node-stopped'
}
