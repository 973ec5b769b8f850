/**
 * A virtual client's connection thread. It runs the production state machines for session failover and
 * keepalive, even while the program blocks its event loop. It mirrors the client library's connection thread
 * and its driver.
 */
import type { Instant } from '@holdfast/primitives'
import type { SessionCall, SessionEvent, SessionInput, StandInNews } from '@holdfast/session'
import {
  createLastingSession,
  isForStandIn,
  type LastingInput,
  type LastingSession,
  StandIn,
} from '@holdfast/session/internal'
import type { ClientSetup } from './contract.ts'
import { type ClientProcess, createAlarm } from './process.ts'
import type { Wires } from './wires.ts'

export interface ConnectionThreadSetup extends ClientSetup {
  readonly process: ClientProcess
  readonly wires: Wires
  /** Passes an input to the session state machine as soon as the program runs. */
  readonly tellProgram: (input: SessionInput) => void
  /** As in `ConnectionEvents`. */
  readonly onExpired: () => void
}

/** How long a program may block, in multiples of the maximum ping interval. */
const MAY_BLOCK_FOR = 5

export class ConnectionThread {
  readonly #setup: ConnectionThreadSetup
  readonly #standIn: StandIn
  readonly #machine: LastingSession
  readonly #news: StandInNews[] = []
  readonly #setAlarm: (deadline: Instant | undefined) => void
  #lostMs: number
  #isAwake = false

  constructor(setup: ConnectionThreadSetup) {
    const { limits, process, outliveMs, wires } = setup
    const { pingMsMax } = limits
    const { secret, first } = wires
    this.#setup = setup
    this.#lostMs = process.lostMs
    this.#standIn = new StandIn({ pingMsMax, mayBlockMs: MAY_BLOCK_FOR * pingMsMax }, process.now())
    this.#setAlarm = createAlarm(setup, () => wires.hear({ kind: 'tick' }))
    this.#machine = createLastingSession({ secret, limits, first, lasts: outliveMs !== undefined })
  }

  /** Takes a call of the program. */
  send(call: SessionCall): void {
    if (call.kind === 'ping') this.#standIn.heardProgram(call.call, this.#setup.process.now())
    this.put({ kind: 'call', call })
  }

  readNews(): readonly StandInNews[] {
    return this.#news.splice(0)
  }

  put(input: LastingInput): void {
    const { process, wires } = this.#setup
    const lostMs = process.lostMs - this.#lostMs
    if (lostMs > 0) this.#machine.handle({ kind: 'clock-jumped', lostMs }, process.now())
    this.#lostMs = process.lostMs
    this.#machine.handle(input, process.now())
    const outputs = this.#machine.drain()
    // The program may make calls as soon as it receives an event, and these must not overtake earlier
    // outputs.
    for (const output of outputs) {
      if (output.kind === 'news') this.#onNews(output.news)
      else if (output.kind !== 'event' && output.kind !== 'ended') wires.carryOut(output)
    }
    this.#setAlarm(this.#machine.deadline())
    for (const output of outputs) {
      if (output.kind === 'event') this.#tell(output.event)
      if (output.kind === 'ended') this.#onEnded(output.reason)
    }
  }

  /**
   * A request whose grant the program has not seen may become an orphan long before the program runs again.
   */
  #onEnded(reason: string): void {
    if (this.#setup.process.isBlocked) this.#setup.onExpired()
    this.#tellLater({ kind: 'disconnected', reason })
  }

  #onNews(news: StandInNews): void {
    this.#standIn.heardNews(news)
    this.#news.push(news)
  }

  #tell(event: SessionEvent): void {
    const { wires, process, tell } = this.#setup
    if (event.kind === 'moved') wires.isMoving = false
    if (event.kind === 'moved' && process.isBlocked) tell.onBlockedMove()
    this.#standIn.answer(event)
    if (!isForStandIn(event)) this.#tellLater({ kind: 'event', event })
  }

  #tellLater(input: SessionInput): void {
    const { at, now, process, tellProgram } = this.#setup
    at(now(), () => process.whenRunning(() => tellProgram(input)))
  }

  /** Sends keepalive pings for as long as the program blocks. At other times none are needed. */
  standIn(): void {
    if (this.#isAwake) return
    this.#isAwake = true
    this.#ping()
  }

  #ping(): void {
    const { process, now, at, wires } = this.#setup
    this.#isAwake = process.isBlocked && !wires.isFrozen
    if (!this.#isAwake) return
    const asked = process.now()
    const call = this.#standIn.ping(asked)
    if (call !== undefined) {
      this.#news.push({ kind: 'asked', at: asked })
      this.put({ kind: 'call', call })
    }
    at(now() + this.#standIn.pauseMs, () => this.#ping())
  }
}
