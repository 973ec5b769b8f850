/**
 * Runs a session's state machine on real connections and a clock. The driver feeds it port events and the
 * time, sends its calls, opens and closes connections, and sets its timer. A subclass handles the other
 * outputs, in order.
 */

import type { Instant, Machine, Millis, NodeName } from '@holdfast/primitives'
import type { SessionEvent } from '@holdfast/session'
import type {
  ConnectionInput,
  ConnectionOutput,
  NodeStatus,
  SessionPort,
} from '@holdfast/session/internal'
import type { SessionClock } from '../base/guarded-clock.ts'
import { type Alarm, createAlarm } from '../base/waiting.ts'
import type { Seeker } from './dial-order.ts'

/** Opens a port to the next node. If it retries internally, it calls `onFailed` after each failed round. */
export type DialNext = (
  signal: AbortSignal,
  onFailed?: () => void,
  seeker?: Seeker,
) => Promise<SessionPort>

/** Opens a port to that member. Rejects when it is not directly reachable. */
export type DialLink = (
  node: NodeName,
  status: NodeStatus,
  signal: AbortSignal,
) => Promise<SessionPort>

export interface DriverOptions {
  /** The first connection. */
  readonly port: SessionPort
  readonly clock: SessionClock
  /** Absent for a session without failover. */
  readonly dial?: DialNext | undefined
  /** Absent for a session without links. */
  readonly dialLink?: DialLink | undefined
}

interface DrivenMachine<Input, Output>
  extends Machine<Input | ConnectionInput, Output | ConnectionOutput> {
  /** What `drain` would return. */
  readonly outputs: readonly unknown[]
}

/** The number of a session's first connection. */
export const FIRST = 1

export abstract class Driver<Input, Output extends { readonly kind: string }> {
  protected readonly clock: SessionClock
  /** The number of clock jumps reported to the state machine so far. */
  protected jumps: number
  /** The total length of those jumps. */
  #lostMs: Millis
  readonly #machine: DrivenMachine<Input, Output>
  readonly #dial: DialNext | undefined
  readonly #dialLink: DialLink | undefined
  readonly #ports = new Map<number, SessionPort>()
  readonly #closing = new AbortController()
  readonly #alarm: Alarm
  #lastConnection = FIRST
  #isStopping = false
  isExecuting = false

  constructor(
    machine: DrivenMachine<Input, Output>,
    { port, clock, dial, dialLink }: DriverOptions,
  ) {
    this.#machine = machine
    this.#dial = dial
    this.#dialLink = dialLink
    this.#ports.set(FIRST, port)
    this.clock = clock
    this.jumps = clock.jumps()
    this.#lostMs = clock.lostMs?.() ?? 0
    this.#alarm = createAlarm(
      () => clock.now(),
      () => {
        this.onTurn?.()
        this.put({ kind: 'tick' })
      },
    )
  }

  protected abstract execute(output: Output): void

  protected receive(connection: number, events: readonly SessionEvent[], now: Instant): void {
    for (const event of events) this.#machine.handle({ kind: 'event', connection, event }, now)
  }

  /** Runs when the event loop calls this driver. */
  protected onTurn?(): void

  /** Runs when the machine has ended, and its connections are closed. */
  protected onStopped?(): void

  /** Runs after the last output. */
  protected onExecuted?(): void

  /**
   * Reports new clock jumps to the state machine. Call this before any input that depends on lease validity.
   */
  protected catchUp(now: Instant): void {
    const jumps = this.clock.jumps()
    if (jumps === this.jumps) return
    this.jumps = jumps
    const totalMs = this.clock.lostMs?.()
    const lostMs = totalMs === undefined ? Number.POSITIVE_INFINITY : totalMs - this.#lostMs
    this.#lostMs = totalMs ?? 0
    this.#machine.handle({ kind: 'clock-jumped', lostMs }, now)
  }

  protected put(input: Input | ConnectionInput): void {
    const now = this.clock.now()
    this.catchUp(now)
    this.#machine.handle(input, now)
    this.executeAll()
  }

  /** Executing an output may feed the state machine another input. The outermost call drains the results. */
  executeAll(keepsDeadline = false): void {
    if (this.isExecuting) return
    this.isExecuting = true
    while (this.#machine.outputs.length > 0)
      this.#carryOut(this.#machine.drain() as readonly ConnectionOutput[])
    this.isExecuting = false
    // Between two connections nothing else keeps the process alive.
    if (!keepsDeadline) this.#alarm.set(this.#machine.deadline(), this.#ports.size === 0)
    if (this.#isStopping) this.stop()
    this.onExecuted?.()
  }

  #carryOut(outputs: readonly ConnectionOutput[]): void {
    for (const output of outputs) {
      if (output.kind === 'send') this.#ports.get(output.connection)?.send(output.call)
      else if (output.kind === 'hang-up') this.#hangUp(output.connection)
      else if (output.kind === 'dial') void this.#dialNext(output.from)
      else if (output.kind === 'dial-link') void this.#openLink(output.node, output.status)
      else this.execute(output)
    }
  }

  unref(): void {
    for (const port of this.#ports.values()) port.unref?.()
  }

  protected portOf(connection: number): SessionPort | undefined {
    return this.#ports.get(connection)
  }

  #hangUp(connection: number): void {
    this.#ports.get(connection)?.close('the client needs this connection no more')
    this.#ports.delete(connection)
  }

  /** Call this when the machine has ended. While it still delivers its `close`, it has a deadline. */
  protected stop(): void {
    // Outputs that are still to be carried out may have that `close`.
    this.#isStopping = this.isExecuting || this.#machine.deadline() !== undefined
    if (this.#isStopping) return
    this.#closing.abort()
    for (const connection of [...this.#ports.keys()]) this.#hangUp(connection)
    this.onStopped?.()
  }

  protected listen(connection: number = FIRST): void {
    const onEvents = (events: readonly SessionEvent[]): void => {
      this.onTurn?.()
      // One reading of the clock serves all events, because no code of the program runs between them.
      const now = this.clock.now()
      this.catchUp(now)
      this.receive(connection, events, now)
      this.executeAll()
    }
    this.#ports.get(connection)?.receive({
      onEvents,
      onClose: (reason) => {
        this.#hangUp(connection)
        this.put({ kind: 'disconnected', connection, reason })
      },
    })
  }

  async #dialNext(from: number | undefined): Promise<void> {
    const onFailed = (): void => this.put({ kind: 'not-dialed', goesOn: true })
    const seeker = { address: from === undefined ? undefined : this.#ports.get(from)?.address }
    const port = await this.#dial?.(this.#closing.signal, onFailed, seeker).catch(() => undefined)
    if (port === undefined) this.put({ kind: 'not-dialed', goesOn: false })
    else this.#add(port, (connection) => ({ kind: 'dialed', connection }))
  }

  async #openLink(node: NodeName, status: NodeStatus): Promise<void> {
    const port = await this.#dialLink?.(node, status, this.#closing.signal).catch(() => undefined)
    if (port === undefined) this.put({ kind: 'link-dialed', node, connection: undefined })
    else this.#add(port, (connection) => ({ kind: 'link-dialed', node, connection }))
  }

  #add(port: SessionPort, inputFor: (connection: number) => ConnectionInput): void {
    this.#lastConnection += 1
    const connection = this.#lastConnection
    this.#ports.set(connection, port)
    this.put(inputFor(connection))
    this.listen(connection)
  }
}
