/** Runs a lasting session on real connections. The result is a port that goes on when its connection or its node fails. */
import { randomBytes } from 'node:crypto'
import type { Instant } from '@holdfast/primitives'
import {
  type ClientLimits,
  createLastingSession,
  type LastingInput,
  type LastingOutput,
  type LastingSession,
  type SessionCall,
  type SessionEvent,
  type SessionPort,
  type SessionPortEvents,
} from '@holdfast/session'
import { queueMicrotask } from '@holdfast/transport/timers'
import { type Alarm, createAlarm } from '../base/alarm.ts'

export interface LastingPortOptions {
  readonly first: SessionPort
  /** Opens a port to the next node. Calls `onFailed` after each round in vain, if it tries again by itself. */
  dial(signal: AbortSignal, onFailed: () => void): Promise<SessionPort>
  readonly limits: ClientLimits
  /** `jumps`: how often time was lost that `now` does not show. */
  readonly clock: { now(): Instant; jumps(): number }
  /** As in `createLastingSession`. */
  readonly lasts?: boolean
}

export class LastingPort implements SessionPort {
  readonly lasts = true
  readonly #options: LastingPortOptions
  readonly #machine: LastingSession
  readonly #ports = new Map<number, SessionPort>()
  readonly #closing = new AbortController()
  readonly #alarm: Alarm
  #lastConnection = 0
  #jumps: number
  #receiver: SessionPortEvents | undefined
  /** What the receiver has not heard yet. */
  #events: SessionEvent[] = []
  #endedFor: string | undefined

  constructor(options: LastingPortOptions) {
    const { first, limits, clock, lasts = true } = options
    const secret = randomBytes(24).toString('hex')
    this.#options = options
    this.#jumps = clock.jumps()
    this.#machine = createLastingSession({ secret, limits, lasts, first: this.#add(first) })
    this.#alarm = createAlarm(
      () => clock.now(),
      () => this.#put({ kind: 'tick' }),
    )
  }

  #add(port: SessionPort): Omit<Extract<LastingInput, { kind: 'dialed' }>, 'kind'> {
    const { outliveMs = 0, mayBreak = true } = port
    this.#lastConnection += 1
    this.#ports.set(this.#lastConnection, port)
    return { connection: this.#lastConnection, outliveMs, mayBreak }
  }

  #listen(connection: number): void {
    const onEvents = (events: readonly SessionEvent[]): void => {
      const now = this.#now()
      for (const event of events) this.#machine.handle({ kind: 'event', connection, event }, now)
      this.#carryOut()
      this.#tell()
    }
    this.#ports.get(connection)?.receive({
      onEvents,
      onEvent: (event: SessionEvent) => onEvents([event]),
      onClose: (reason, isOwn = false) => {
        this.#ports.delete(connection)
        this.#put({ kind: 'disconnected', connection, reason, isOwn })
      },
    })
  }

  send(call: SessionCall): void {
    // The nodes free the locks at `close`. So it goes out with the end of the port, when the signals have aborted.
    if (call.kind === 'close') return
    // The machine reads no time for a call on a lock.
    if ('lock' in call) this.#machine.handle({ kind: 'call', call }, 0)
    else this.#machine.handle({ kind: 'call', call }, this.#now())
    this.#carryOut()
    if (!('lock' in call)) queueMicrotask(() => this.#tell())
  }

  receive(receiver: SessionPortEvents): void {
    this.#receiver = receiver
    this.#listen(1)
  }

  close(): void {
    this.#receiver = undefined
    this.#closing.abort()
    this.#put({ kind: 'close' })
  }

  #now(): Instant {
    const { clock } = this.#options
    const [now, jumps] = [clock.now(), clock.jumps()]
    if (jumps !== this.#jumps) this.#machine.handle({ kind: 'clock-jumped' }, now)
    this.#jumps = jumps
    return now
  }

  #put(input: LastingInput): void {
    this.#machine.handle(input, this.#now())
    this.#carryOut()
    this.#tell()
  }

  /** The receiver hears news last, because it may make calls at once, and these must not pass earlier outputs. */
  #carryOut(): void {
    let news: Extract<LastingOutput, { kind: 'news' }>[] | undefined
    for (const output of this.#machine.drain()) {
      if (output.kind === 'send') this.#ports.get(output.connection)?.send(output.call)
      else if (output.kind === 'event') this.#events.push(output.event)
      else if (output.kind === 'news') news = [...(news ?? []), output]
      else if (output.kind === 'hang-up') this.#hangUp(output.connection)
      else if (output.kind === 'dial') void this.#dial()
      else this.#endedFor = output.reason
    }
    for (const one of news ?? []) this.#receiver?.onNews?.(one.news)
  }

  #tell(): void {
    const [events, reason] = [this.#events, this.#endedFor]
    // Between two connections nothing else keeps the process alive.
    this.#alarm.set(this.#machine.deadline(), this.#ports.size === 0)
    if (events.length > 0) {
      this.#events = []
      this.#receiver?.onEvents(events)
    }
    if (reason === undefined) return
    const receiver = this.#receiver
    this.#receiver = undefined
    this.#closing.abort()
    receiver?.onClose(reason)
  }

  #hangUp(connection: number): void {
    this.#ports.get(connection)?.close('the client needs this connection no more')
    this.#ports.delete(connection)
  }

  async #dial(): Promise<void> {
    const onFailed = (): void => this.#put({ kind: 'not-dialed', goesOn: true })
    // A dial may fail within the call, and the machine takes one input at a time.
    await Promise.resolve()
    const port = await this.#options.dial(this.#closing.signal, onFailed).catch(() => undefined)
    if (port === undefined) {
      this.#put({ kind: 'not-dialed', goesOn: false })
      return
    }
    const connection = this.#add(port)
    this.#put({ kind: 'dialed', ...connection })
    this.#listen(connection.connection)
  }
}
