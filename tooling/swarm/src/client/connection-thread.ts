/**
 * A virtual client's connection thread. It runs the production state machines for session failover and
 * keepalive, even while the program blocks its event loop. It mirrors the client library's connection thread
 * and its driver.
 */
import type { Instant } from '@holdfast/primitives'
import type { SessionCall, SessionEvent, SessionInput } from '@holdfast/session'
import {
  createLastingSession,
  isForStandIn,
  type LastingInput,
  type LastingSession,
  StandIn,
  type StandInNews,
} from '@holdfast/session/internal'
import type { ClientSetup } from './contract.ts'
import { type ClientProcess, createAlarm } from './process.ts'
import type { SessionTransport } from './session-transport.ts'

export interface ConnectionThreadSetup extends ClientSetup {
  readonly process: ClientProcess
  readonly transport: SessionTransport
  /** Passes an input to the session state machine as soon as the program runs. */
  readonly sendToProgram: (input: SessionInput) => void
  /** As in `ConnectionEvents`. */
  readonly onExpired: () => void
}

/** How long a program may block, in multiples of the maximum ping interval. */
const MAY_BLOCK_FOR = 5

export class ConnectionThread {
  readonly #setup: ConnectionThreadSetup
  readonly #keepalive: StandIn
  readonly #machine: LastingSession
  readonly #updates: StandInNews[] = []
  readonly #setAlarm: (deadline: Instant | undefined) => void
  #lostMs: number
  #isAwake = false

  constructor(setup: ConnectionThreadSetup) {
    const { limits, process, outliveMs, transport } = setup
    const { pingMsMax } = limits
    const { secret, first } = transport
    this.#setup = setup
    this.#lostMs = process.lostMs
    this.#keepalive = new StandIn(
      { pingMsMax, mayBlockMs: MAY_BLOCK_FOR * pingMsMax },
      process.now(),
    )
    this.#setAlarm = createAlarm(setup, () => transport.hear({ kind: 'tick' }))
    this.#machine = createLastingSession({ secret, limits, first, lasts: outliveMs !== undefined })
  }

  /** Takes a call of the program. */
  send(call: SessionCall): void {
    if (call.kind === 'ping') this.#keepalive.heardProgram(call.call, this.#setup.process.now())
    this.put({ kind: 'call', call })
  }

  deadline(): Instant | undefined {
    return this.#machine.deadline()
  }

  readUpdates(): readonly StandInNews[] {
    return this.#updates.splice(0)
  }

  put(input: LastingInput): void {
    const { process, transport } = this.#setup
    const lostMs = process.lostMs - this.#lostMs
    if (lostMs > 0) this.#machine.handle({ kind: 'clock-jumped', lostMs }, process.now())
    this.#lostMs = process.lostMs
    this.#machine.handle(input, process.now())
    const outputs = this.#machine.drain()
    // The program may make calls as soon as it receives an event, and these must not overtake earlier
    // outputs.
    for (const output of outputs) {
      if (output.kind === 'news') this.#onUpdate(output.news)
      else if (output.kind !== 'event' && output.kind !== 'ended') transport.carryOut(output)
    }
    this.#setAlarm(this.#machine.deadline())
    for (const output of outputs) {
      if (output.kind === 'event') this.#deliver(output.event)
      if (output.kind === 'ended') this.#onEnded(output.reason)
    }
  }

  /**
   * A request whose grant the program has not seen may become an orphan long before the program runs again.
   */
  #onEnded(reason: string): void {
    if (this.#setup.process.isBlocked) this.#setup.onExpired()
    this.#deliverLater({ kind: 'disconnected', reason })
  }

  #onUpdate(news: StandInNews): void {
    this.#keepalive.heardNews(news)
    this.#updates.push(news)
  }

  #deliver(event: SessionEvent): void {
    const { transport, process, tell } = this.#setup
    if (event.kind === 'moved') transport.isMoving = false
    if (event.kind === 'moved' && process.isBlocked) tell.onBlockedMove()
    this.#keepalive.answer(event)
    if (!isForStandIn(event)) this.#deliverLater({ kind: 'event', event })
  }

  #deliverLater(input: SessionInput): void {
    const { at, now, process, sendToProgram } = this.#setup
    at(now(), () => process.whenRunning(() => sendToProgram(input)))
  }

  /** Sends keepalive pings for as long as the program blocks. At other times none are needed. */
  startKeepalive(): void {
    if (this.#isAwake) return
    this.#isAwake = true
    this.#ping()
  }

  #ping(): void {
    const { process, now, at, transport } = this.#setup
    this.#isAwake = process.isBlocked && !transport.isFrozen
    if (!this.#isAwake) return
    const asked = process.now()
    const call = this.#keepalive.ping(asked)
    if (call !== undefined) {
      this.#updates.push({ kind: 'asked', at: asked })
      this.put({ kind: 'call', call })
    }
    at(now() + this.#keepalive.pauseMs, () => this.#ping())
  }
}
