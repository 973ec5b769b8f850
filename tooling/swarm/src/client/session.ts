/**
 * One session of a virtual client. It runs the real session state machine on the clock of the client's
 * process, as `SessionDriver` does in the client library.
 */
import type { Instant } from '@holdfast/primitives'
import type { SessionOutput } from '@holdfast/session'
import {
  type ConnectionOutput,
  createRoutedSession,
  type LockEnd,
  type RoutedInput,
  type RoutedOutput,
  type RoutedSession,
} from '@holdfast/session/internal'
import type { SessionLease } from '../base/facts.ts'
import { Violation } from '../checkers/checker.ts'
import { ClientSessionChecker } from '../checkers/client-session.ts'
import { ConnectionThread } from './connection-thread.ts'
import type { LoopPings } from './contract.ts'
import { createAlarm, ROUNDING_MS } from './process.ts'
import { SessionTransport, type SessionTransportSetup } from './session-transport.ts'

export interface SessionSetup
  extends Omit<SessionTransportSetup, 'whenRunning' | 'put' | 'onRoute'> {
  readonly numbers: { last: number }
  /** Receives the state machine's outputs, in order. The session itself sends the messages for the node. */
  readonly hear: (output: SessionOutput) => void
}

/** A running program must be notified within this time that its lease has expired. */
const NOTIFIED_WITHIN_MS = 1

export class VirtualSession {
  readonly trust: SessionLease
  readonly transport: SessionTransport
  readonly #thread: ConnectionThread | undefined
  readonly #setup: SessionSetup
  readonly #machine: RoutedSession
  readonly #checker: ClientSessionChecker
  readonly #setAlarm: (deadline: Instant | undefined) => void
  /** The sum of the clock jumps reported to the state machine so far. */
  #lostMs: number
  #mustEnd = false
  /** The locks that were held when the node expired the session. */
  #expired: readonly number[] = []
  #executing = false
  #isReady = false
  #isOver = false

  constructor(setup: SessionSetup) {
    const { name, limits, process, hasThread, outliveMs, numbers } = setup
    const until = (): Instant => {
      this.#catchUp()
      return process.virtual(this.#machine.trustedUntil - (process.lostMs - this.#lostMs))
    }
    this.#setup = setup
    this.#checker = new ClientSessionChecker(name)
    this.#lostMs = process.lostMs
    this.#setAlarm = createAlarm(setup, () => this.wake())
    this.trust = {
      get until(): Instant {
        return until()
      },
    }
    const transport = new SessionTransport({
      ...setup,
      whenRunning: (action) => process.whenRunning(action),
      put: (input) => this.put(input),
      onExpired: () => {
        if (!this.isTrusted) this.#expired = [...this.#checker.held]
        setup.onExpired()
      },
      onRoute: ({ session }) => setup.tell.onRoute({ trust: this.trust, session }),
    })
    // The checkers of these clients expect Linux's rule for orphans. The programs have the other.
    const introduction = { kind: 'introduce', call: 0, name: `${name} (libdlm)` } as const
    const offer = { secret: transport.secret, lasts: outliveMs !== undefined }
    this.transport = transport
    this.#machine = createRoutedSession({
      limits,
      first: 1,
      introduction,
      offer,
      numbers,
    })
    if (hasThread) this.#thread = new ConnectionThread({ ...setup, transport, introduction })
    this.#machine.failover.share(() => this.#thread, process.now())
    this.#executeAll()
    this.#awaitOpening()
  }

  get hasEnded(): boolean {
    return this.#machine.ended !== undefined
  }

  get isTrusted(): boolean {
    this.#catchUp()
    const { process } = this.#setup
    // Like the library, count the clock jumps that the state machine has not been told of yet.
    return process.now() + (process.lostMs - this.#lostMs) < this.#machine.trustedUntil
  }

  /**
   * The program blocks its main thread. It checks its locks at the instant at which its lease may have
   * expired.
   */
  block(): void {
    this.#thread?.watch()
    const { at, now, process } = this.#setup
    const look = (): void =>
      at(Math.max(this.trust.until + ROUNDING_MS, now()), () => {
        if (!process.isBlocked) return
        if (this.isTrusted) look()
        else if (this.holdsLocks) this.put({ kind: 'tick' })
      })
    look()
  }

  /**
   * The program is in a long loop of calls (C8): it pings, but reads nothing until its process runs again. As in
   * `SessionDriver`, an expiry is reported after that read.
   */
  loop(pings: LoopPings, onRead: () => void): void {
    const { name, at, now, process, limits } = this.#setup
    const read = (): void => {
      this.transport.delaysPings = false
      this.#machine.onUnblocked()
      this.put({ kind: 'tick' })
      if (this.#expired.some((lock) => this.#checker.held.has(lock)) && !this.#isOver)
        throw new Violation('client-session', `${name} keeps a lock that its node has expired`)
      onRead()
    }
    const step = (): void => {
      if (process.isBlocked && !this.#mustEnd) {
        this.put({ kind: 'tick' })
        at(Math.min(now() + limits.pingMsMax / 8, process.ranSince), step)
      } else process.whenRunning(read)
    }
    this.#machine.onBlocked()
    this.transport.delaysPings = pings === 'side'
    this.#thread?.watch()
    step()
  }

  /** The program may check at any moment whether it holds its locks, even while it blocks its main thread. */
  #catchUp(): void {
    for (const news of this.#thread?.readNews() ?? [])
      this.#machine.handle({ kind: 'heard', news }, this.#setup.process.now())
    this.transport.failovers.assertWithinLease(this.#machine.trustedUntil)
  }

  /** Whether the node can grant new locks to this session. */
  get canGrant(): boolean {
    return this.#machine.canGrant
  }

  get holdsLocks(): boolean {
    return this.#checker.held.size > 0
  }

  /** Unlike `holdsLocks`, this does not lag behind the outputs that the client has still to hear. */
  get #hasLocks(): boolean {
    return !this.hasEnded && this.#machine.ledger.heldCount > 0
  }

  /** Gives up on a node that opens no session, as the client library does. */
  #awaitOpening(): void {
    const { at, now, process, limits } = this.#setup
    at(now() + limits.openMs, () =>
      process.whenRunning(() => {
        if (!this.#isReady) this.put({ kind: 'disconnected', reason: 'not opened' })
      }),
    )
  }

  nextNumber(): number {
    return this.#machine.nextNumber()
  }

  /** The process has stalled beyond its lease, so the session must end as soon as the process resumes. */
  expectEnd(): void {
    this.#mustEnd = true
    this.#machine.onUnblocked()
    this.transport.isFrozen = true
  }

  wake(): void {
    this.#setup.process.whenRunning(() => this.put({ kind: 'tick' }))
  }

  put(input: RoutedInput): void {
    if (this.#isOver && !this.transport.isClosing) return
    this.#assertNotifiedInTime()
    const { name, process } = this.#setup
    const now = process.now()
    if (input.kind !== 'call' && process.lostMs > this.#lostMs) {
      this.#machine.handle({ kind: 'clock-jumped', lostMs: process.lostMs - this.#lostMs }, now)
      this.#lostMs = process.lostMs
    }
    const isOfRoute = !('connection' in input) || this.transport.isRoute(input.connection ?? 0)
    if (input.kind === 'event' && input.event.kind === 'closed' && isOfRoute && this.isTrusted)
      this.transport.failovers.assertKept(this.#setup.isExempt, input.event.detail)
    const { trustedUntil } = this.#machine
    const hadLocks = this.#hasLocks
    this.#machine.handle(input, now)
    if (hadLocks && this.#hasLocks && input.kind !== 'clock-jumped')
      this.transport.failovers.assertNotShortened(trustedUntil, this.#machine.trustedUntil)
    if (this.#mustEnd && !this.hasEnded && input.kind !== 'call') {
      throw new Violation('client-session', `${name} slept, and went on to trust its locks`)
    }
    this.#executeAll()
  }

  #executeAll(): void {
    if (this.#executing) return
    this.#executing = true
    for (let outputs = this.#machine.drain(); outputs.length > 0; outputs = this.#machine.drain()) {
      // The checkers must know the new route before the program sees any event of the failover.
      for (const output of outputs) if (isForTransport(output)) this.transport.carryOut(output)
      for (const output of outputs) if (!isForTransport(output)) this.#execute(output)
    }
    this.#executing = false
    this.#setAlarm(this.#machine.deadline())
  }

  /** Like `cut`, but a session that still delivers its `close` may finish, unless its process exits first. */
  end(notifyAfterMs: number | undefined): void {
    const isClosing = this.hasEnded && this.#machine.deadline() !== undefined
    if (isClosing && notifyAfterMs !== undefined && !this.transport.isFrozen) {
      this.#isOver = true
      this.transport.isClosing = true
    } else this.cut(notifyAfterMs)
  }

  /** Closes the connections. The nodes notice after this time, or never. */
  cut(notifyAfterMs: number | undefined): void {
    this.#isOver = true
    this.transport.end(notifyAfterMs)
  }

  #assertNotifiedInTime(): void {
    const { name, now, process } = this.#setup
    const { until } = this.trust
    const isLate = until + NOTIFIED_WITHIN_MS < now() && process.ranSince <= until
    if (!isLate || !this.holdsLocks || this.hasEnded) return
    throw new Violation('client-session', `${name} was told too late that its locks are lost`)
  }

  #assertMayLose({ reason, detail = '' }: LockEnd): void {
    const { name, keepsLocks, outliveMs, isExempt, report } = this.#setup
    if (!keepsLocks || outliveMs === undefined) return
    if (reason === 'asked' || reason === 'lockspace-left') return
    if (isExempt('other-attributes', { detail })) return
    const sentence = `${name} has lost a lock: ${reason} ${detail}`
    report({ kind: 'lost-lock', checker: 'locks-stay', sentence })
  }

  #execute(output: SessionOutput): void {
    if (this.#isOver) return
    if (output.kind === 'ready') this.#isReady = true
    if (output.kind === 'lost') this.#assertMayLose(output.end)
    if (output.kind === 'rerouted') this.transport.isFailingOver = false
    this.#checker.hear(output, this)
    this.#setup.hear(output)
  }
}

function isForTransport(output: RoutedOutput): output is ConnectionOutput {
  return output.kind === 'dial' || 'connection' in output
}
