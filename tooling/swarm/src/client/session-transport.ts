/** The connections of one session of a virtual client. In the client library, `Driver` has this role. */
import type { SessionCall, SessionEvent } from '@holdfast/session'
import type { ConnectionInput, ConnectionOutput } from '@holdfast/session/internal'
import { drawExponential } from '@holdfast/simulator'
import { ownProcessName } from '@holdfast/transport/internal/sockets'
import { FailoverChecker } from '../checkers/failovers.ts'
import type { Connection } from './connection.ts'
import type { ClientSetup } from './contract.ts'
import type { ClientProcess } from './process.ts'

const LOCAL_NAME = ownProcessName() ?? ''

/** The thread that has opened a connection. */
export interface Reader {
  /** Runs the action as soon as that thread runs. */
  readonly whenRunning: (action: () => void) => void
  /** Passes an input to its state machine. */
  readonly put: (input: ConnectionInput) => void
}

export interface SessionTransportSetup extends ClientSetup, Reader {
  readonly process: ClientProcess
  /** The number of the session among those of its client. */
  readonly life: number
  /** As in `ConnectionEvents`. */
  readonly onExpired: () => void
  readonly onStopped: () => void
  /** The connection of the route (the session's attachment to its current node) has broken. */
  readonly onRouteCut: () => void
  /** The session has confirmed a new route. */
  readonly onFailover: () => void
  /** The session lease depends on this connection from now on. */
  readonly onRoute: (connection: Connection) => void
}

export class SessionTransport {
  /** The connection of the current route. Absent when no node has accepted the first one. */
  connection: Connection | undefined
  /** True during a failover, from the `confirm` until the session resumes. */
  isFailingOver = false
  /** True once the session has ended, and only delivers its `close`. The client may have its next session. */
  isClosing = false
  /** True behind a proxy that lets no failover complete. */
  breaksFailovers = false
  /** Once true, the transport neither receives nor dials; it only sends the program's last calls. */
  isFrozen = false
  /** True while pings wait for the end of a loop, as they do over TLS. */
  delaysPings = false
  readonly failovers: FailoverChecker
  readonly secret: string
  readonly #setup: SessionTransportSetup
  readonly #connections = new Map<number, Connection>()
  readonly #readers = new Map<number, Reader>()
  /** The side connections, each with the route that it renews. It is not open before `opened`. */
  readonly #sides = new Map<number, { readonly route: number; isOpen: boolean }>()
  #lastConnection = 0
  #route = 0

  constructor(setup: SessionTransportSetup) {
    const { name, life } = setup
    this.#setup = setup
    this.secret = `${name.replace(/\W/g, '')}of${life}`.padEnd(16, '_')
    this.failovers = new FailoverChecker(name, setup.hasOlderFailover)
    this.#takeRoute(this.#connect(setup))
  }

  isRoute(connection: number): boolean {
    return connection === this.#route && !this.isClosing
  }

  #takeRoute(number: number): void {
    this.#route = number
    this.connection = this.#connections.get(number)
    if (this.connection !== undefined) this.#setup.onRoute(this.connection)
  }

  #connect(reader: Reader, node?: string): number {
    const { name, life, connect, outliveMs, connectionMs, onExpired, process } = this.#setup
    const { pid } = process
    this.#lastConnection += 1
    const number = this.#lastConnection
    this.#readers.set(number, reader)
    const connection = connect(
      `${name}.${node ? 'side' : life}`,
      {
        onEvent: (event) =>
          this.hear({ kind: 'event', connection: number, event: this.#asShown(event) }),
        onExpired: () => this.connection === connection && onExpired(),
        onStopped: () => this.connection === connection && this.#setup.onStopped(),
        onCut: () => this.hear({ kind: 'disconnected', connection: number, reason: 'cut' }),
        process: outliveMs ? undefined : { name: LOCAL_NAME, isDead: () => process.pid !== pid },
      },
      node,
    )
    if (connection !== undefined) this.#connections.set(number, connection)
    // Local connections are reset only in worlds that ask for broken connections.
    if (outliveMs || (outliveMs === 0 && connectionMs !== undefined)) this.#cutLater(number)
    return number
  }

  /** A client takes a node whose pongs have no epoch for one of 0.5.0. */
  #asShown(event: SessionEvent): SessionEvent {
    if (event.kind !== 'pong' || !this.#setup.hasOlderFailover) return event
    const { epoch: _, ...older } = event
    return older
  }

  /** Opens a side connection for the current route. */
  openSide(node: string, reader: Reader): number {
    const { at, now } = this.#setup
    const connection = this.#connect(reader, node)
    this.#sides.set(connection, { route: this.#route, isOpen: false })
    if (!this.#connections.has(connection))
      at(now(), () => this.hear({ kind: 'disconnected', connection, reason: 'cut' }))
    return connection
  }

  #cutLater(number: number): void {
    const { random, now, at, connectionMs = 4_000 } = this.#setup
    if (Number.isFinite(connectionMs))
      at(now() + drawExponential(random, connectionMs), () => this.#cut(number))
  }

  cutRoute(): void {
    this.#cut(this.#route)
  }

  /** The node may or may not notice the break. Behind a tunnel both sides notice late. */
  #cut(number: number): void {
    const { random, now, at, tunnelMs, isClosing } = this.#setup
    const connection = this.#connections.get(number)
    if (connection === undefined || isClosing()) return
    connection.cut(random.chance(1, 2) ? random.below(tunnelMs ?? 50) : undefined)
    if (this.isRoute(number)) this.#setup.onRouteCut()
    const input = { kind: 'disconnected', connection: number, reason: 'cut' } as const
    at(now() + (tunnelMs === undefined ? 0 : random.below(tunnelMs)), () => this.hear(input))
  }

  #dial(reader: Reader): void {
    const { random, now, at, latencyMs } = this.#setup
    const { whenRunning, put } = reader
    at(now() + 1 + random.below(1 + 2 * latencyMs), () =>
      whenRunning(() => {
        if (this.isFrozen) return
        const number = this.#connect(reader)
        put(
          this.#connections.has(number)
            ? { kind: 'dialed', connection: number }
            : { kind: 'not-dialed', goesOn: false },
        )
      }),
    )
  }

  /** Closes all connections. Their nodes notice after this time, or never. */
  end(notifyAfterMs: number | undefined): void {
    this.isFrozen = true
    for (const connection of this.#connections.values()) connection.cut(notifyAfterMs)
    this.#connections.clear()
  }

  hear(input: Extract<ConnectionInput, { readonly kind: 'event' | 'disconnected' }>): void {
    const { process } = this.#setup
    const { whenRunning, put } = this.#readers.get(input.connection) ?? this.#setup
    const side = this.#sides.get(input.connection)
    whenRunning(() => {
      if (this.isFrozen) return
      if (input.kind === 'event' && side) side.isOpen = true
      if (input.kind === 'event' && (!side || input.event.kind === 'pong'))
        this.failovers.onEvent(side?.route ?? input.connection, input.event, process.now())
      if (input.kind === 'disconnected') this.#connections.delete(input.connection)
      put(input)
    })
  }

  carryOut(output: ConnectionOutput, reader: Reader = this.#setup): void {
    if (output.kind === 'send') this.#send(output.connection, output.call)
    else if (output.kind === 'dial') this.#dial(reader)
    else if (output.kind === 'hang-up') this.#hangUp(output.connection)
  }

  #hangUp(connection: number): void {
    this.#connections.get(connection)?.cut(0)
    if (this.isRoute(connection)) this.#setup.onRouteCut()
    this.#connections.delete(connection)
  }

  #send(connection: number, call: SessionCall): void {
    const { process, random, onFailover } = this.#setup
    const write = (): void => this.#connections.get(connection)?.call(call)
    if (this.#sides.get(connection)?.isOpen === false) return
    if (this.#setup.stallsReplays && call.kind === 'reclaims-end') return
    const isOfProgram = this.#readers.get(connection) === this.#setup
    if (this.delaysPings && isOfProgram && call.kind === 'ping') process.whenRunning(write)
    else write()
    if (call.kind !== 'confirm' || this.isClosing) return
    // The program does not learn that its thread has failed over without locks. It gets none before its own `confirm`.
    const leavesLease = !isOfProgram && call.entries === undefined
    const named = leavesLease ? { ...call, leaseMs: Infinity } : call
    this.failovers.onConfirm(connection, named, process.now())
    // A careless client may close its previous connection, whether or not that node knows of the
    // failover.
    if (random.chance(1, 2)) this.#hangUp(this.#route)
    this.#takeRoute(connection)
    this.isFailingOver = true
    onFailover()
    if (this.connection?.isOpen === false) this.#setup.onRouteCut()
    if (this.breaksFailovers) this.cutRoute()
  }
}
