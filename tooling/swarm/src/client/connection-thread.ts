/**
 * The thread of a virtual client's connections. The lasting session and the stand-in that ship run here, also while the
 * program blocks. This file does what `connection-thread.ts` and `lasting-port.ts` do in the client library.
 */
import type { Instant } from '@holdfast/primitives'
import {
  createLastingSession,
  isForStandIn,
  type LastingInput,
  type LastingOutput,
  type LastingSession,
  type SessionCall,
  type SessionEvent,
  type SessionInput,
  StandIn,
  type StandInNews,
} from '@holdfast/session'
import { drawExponential } from '@holdfast/simulator'
import { Moves } from '../checkers/moves.ts'
import type { Connection } from './connection.ts'
import type { ClientSetup } from './contract.ts'
import { type ClientProcess, createAlarm } from './process.ts'

export interface ConnectionThreadSetup extends ClientSetup {
  readonly process: ClientProcess
  /** The number of the session among those of its client. */
  readonly life: number
  /** Gives the session machine an input, as soon as the program runs. */
  readonly tellProgram: (input: SessionInput) => void
  /** As in `ConnectionEvents`. */
  readonly onExpired: () => void
  /** The session has confirmed a new route. */
  readonly onMoved: () => void
  /** The trust of the session rests on this connection from now on. */
  readonly onRoute: (connection: Connection) => void
}

/** A program may block for so many of its longest pauses between two pings. */
const MAY_BLOCK_FOR = 5

export class ConnectionThread {
  /** The connection of the present route. Absent when no node has accepted the first one. */
  connection: Connection | undefined
  /** True from a `confirm` until the session goes on. */
  isMoving = false
  readonly moves: Moves
  readonly #setup: ConnectionThreadSetup
  readonly #standIn: StandIn
  readonly #machine: LastingSession
  readonly #connections = new Map<number, Connection>()
  readonly #news: StandInNews[] = []
  readonly #setAlarm: (deadline: Instant | undefined) => void
  #lastConnection = 0
  #jumps: number
  #isAwake = false
  #isFrozen = false

  constructor(setup: ConnectionThreadSetup) {
    const { name, life, limits, process, outliveMs } = setup
    const { pingMsMax } = limits
    const secret = `${name.replace(/\W/g, '')}of${life}`.padEnd(16, '_')
    this.#setup = setup
    this.#jumps = process.jumps
    this.moves = new Moves(name)
    this.#standIn = new StandIn({ pingMsMax, mayBlockMs: MAY_BLOCK_FOR * pingMsMax }, process.now())
    this.#setAlarm = createAlarm(setup, () => this.#hear({ kind: 'tick' }))
    this.#machine = createLastingSession({
      secret,
      limits,
      first: this.#terms(1),
      lasts: outliveMs !== undefined,
    })
    this.#takeRoute(this.#connect())
  }

  #takeRoute(number: number): void {
    this.connection = this.#connections.get(number)
    if (this.connection !== undefined) this.#setup.onRoute(this.connection)
  }

  /** A connection with `outliveMs` 0 stays within one machine. */
  #terms(connection: number): Omit<Extract<LastingInput, { kind: 'dialed' }>, 'kind'> {
    const { outliveMs = 0 } = this.#setup
    return { connection, outliveMs, mayBreak: outliveMs > 0 }
  }

  #connect(): number {
    const { name, life, connect, outliveMs, onExpired } = this.#setup
    this.#lastConnection += 1
    const number = this.#lastConnection
    const connection = connect(`${name}.${life}`, {
      onEvent: (event) => this.#hear({ kind: 'event', connection: number, event }),
      onExpired: () => this.connection === connection && onExpired(),
      onCut: () =>
        this.#hear({ kind: 'disconnected', connection: number, reason: 'cut', isOwn: false }),
    })
    if (connection !== undefined) this.#connections.set(number, connection)
    if (outliveMs !== undefined && outliveMs > 0) this.#cutLater(number)
    return number
  }

  #cutLater(number: number): void {
    const { random, now, at, connectionMs = 4_000 } = this.#setup
    if (Number.isFinite(connectionMs))
      at(now() + drawExponential(random, connectionMs), () => this.#cut(number))
  }

  cutRoute(): void {
    for (const [number, one] of this.#connections) if (one === this.connection) this.#cut(number)
  }

  /** The node may hear of the cut, or not. Behind a tunnel both sides hear late. */
  #cut(number: number): void {
    const { random, now, at, tunnelMs, isClosing } = this.#setup
    const connection = this.#connections.get(number)
    if (connection === undefined || isClosing()) return
    connection.cut(random.chance(1, 2) ? random.below(tunnelMs ?? 50) : undefined)
    const input = { kind: 'disconnected', connection: number, reason: 'cut', isOwn: false } as const
    at(now() + (tunnelMs === undefined ? 0 : random.below(tunnelMs)), () => this.#hear(input))
  }

  #dial(): void {
    const { random, now, at, process, latencyMs } = this.#setup
    at(now() + 1 + random.below(1 + 2 * latencyMs), () =>
      process.whenThreadRuns(() => {
        if (this.#isFrozen) return
        const number = this.#connect()
        this.#put(
          this.#connections.has(number)
            ? { kind: 'dialed', ...this.#terms(number) }
            : { kind: 'not-dialed', goesOn: false },
        )
      }),
    )
  }

  /** Takes a call of the program. */
  send(call: SessionCall): void {
    if (call.kind === 'ping') this.#standIn.heardProgram(call.call, this.#setup.process.now())
    this.#put({ kind: 'call', call })
  }

  readNews(): readonly StandInNews[] {
    return this.#news.splice(0)
  }

  /** From now on the thread only sends the last calls of its program. */
  freeze(): void {
    this.#isFrozen = true
  }

  /** Ends all connections. Their nodes hear of it after this time, or never. */
  end(tellAfterMs: number | undefined): void {
    this.freeze()
    for (const connection of this.#connections.values()) connection.cut(tellAfterMs)
    this.#connections.clear()
  }

  #hear(input: LastingInput): void {
    const { process } = this.#setup
    process.whenThreadRuns(() => {
      if (this.#isFrozen) return
      if (input.kind === 'event') this.moves.onEvent(input.connection, input.event, process.now())
      if (input.kind === 'disconnected') this.#connections.delete(input.connection)
      this.#put(input)
    })
  }

  #put(input: LastingInput): void {
    const { process } = this.#setup
    if (process.jumps !== this.#jumps) this.#machine.handle({ kind: 'clock-jumped' }, process.now())
    this.#jumps = process.jumps
    this.#machine.handle(input, process.now())
    const outputs = this.#machine.drain()
    // The program may make calls as soon as it hears an event, and these must not pass earlier outputs.
    for (const output of outputs) this.#carryOut(output)
    this.#setAlarm(this.#machine.deadline())
    for (const output of outputs) {
      if (output.kind === 'event') this.#tell(output.event)
      if (output.kind === 'ended') this.#tellLater({ kind: 'disconnected', reason: output.reason })
    }
  }

  #carryOut(output: LastingOutput): void {
    if (output.kind === 'send') this.#send(output.connection, output.call)
    else if (output.kind === 'dial') this.#dial()
    else if (output.kind === 'news') this.#news.push(output.news)
    else if (output.kind === 'hang-up') {
      this.#connections.get(output.connection)?.cut(0)
      this.#connections.delete(output.connection)
    }
  }

  #send(connection: number, call: SessionCall): void {
    this.#connections.get(connection)?.call(call)
    if (call.kind !== 'confirm') return
    this.moves.onConfirm(connection, call, this.#setup.process.now())
    this.#takeRoute(connection)
    this.isMoving = true
    this.#setup.onMoved()
  }

  #tell(event: SessionEvent): void {
    if (event.kind === 'moved') this.isMoving = false
    if (event.kind === 'moved' && this.#setup.process.isBlocked) this.#setup.tell.onBlockedMove()
    this.#standIn.answer(event)
    if (!isForStandIn(event)) this.#tellLater({ kind: 'event', event })
  }

  #tellLater(input: SessionInput): void {
    const { at, now, process, tellProgram } = this.#setup
    at(now(), () => process.whenRunning(() => tellProgram(input)))
  }

  /** Pings as long as the program blocks. Before and after that the stand-in has nothing to do. */
  standIn(): void {
    if (this.#isAwake) return
    this.#isAwake = true
    this.#ping()
  }

  #ping(): void {
    const { process, now, at } = this.#setup
    this.#isAwake = process.isBlocked && !this.#isFrozen
    if (!this.#isAwake) return
    const asked = process.now()
    const call = this.#standIn.ping(asked)
    if (call !== undefined) {
      this.#news.push({ kind: 'asked', at: asked })
      this.#put({ kind: 'call', call })
    }
    at(now() + this.#standIn.pauseMs, () => this.#ping())
  }
}
