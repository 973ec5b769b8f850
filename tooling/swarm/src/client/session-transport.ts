/** The connections of one session of a virtual client. In the client library, `Driver` has this role. */
import type { SessionCall } from '@holdfast/session'
import type {
  ConnectionInput,
  ConnectionOutput,
  SideConnection,
  SideTarget,
  Connection as Terms,
} from '@holdfast/session/internal'
import { drawExponential } from '@holdfast/simulator'
import { ownProcessName } from '@holdfast/transport/internal/sockets'
import { MoveChecker } from '../checkers/moves.ts'
import type { Connection } from './connection.ts'
import type { ClientSetup } from './contract.ts'
import type { ClientProcess } from './process.ts'
import { openSide } from './side-connection.ts'

const LOCAL_NAME = ownProcessName() ?? ''

export interface SessionTransportSetup extends ClientSetup {
  readonly process: ClientProcess
  /** The number of the session among those of its client. */
  readonly life: number
  /** Runs the action as soon as the connection thread runs. */
  readonly whenRunning: (action: () => void) => void
  /** Passes an input to the state machine. */
  readonly put: (input: ConnectionInput) => void
  /** As in `ConnectionEvents`. */
  readonly onExpired: () => void
  readonly onStopped: () => void
  /** The connection of the route (the session's attachment to its current node) has broken. */
  readonly onRouteCut: () => void
  /** The session has confirmed a new route. */
  readonly onMoved: () => void
  /** The session lease depends on this connection from now on. */
  readonly onRoute: (connection: Connection) => void
}

export class SessionTransport {
  /** The connection of the current route. Absent when no node has accepted the first one. */
  connection: Connection | undefined
  /** True during a failover, from the `confirm` until the session resumes. */
  isMoving = false
  /** True once the session has ended, and only delivers its `close`. The client may have its next session. */
  isClosing = false
  /** True behind a proxy that lets no failover complete. */
  breaksMoves = false
  /** Once true, the transport neither receives nor dials; it only sends the program's last calls. */
  isFrozen = false
  /** True while pings wait for the end of a loop, as they do over TLS. */
  delaysPings = false
  readonly moves: MoveChecker
  readonly secret: string
  readonly first: Terms
  readonly #setup: SessionTransportSetup
  readonly #connections = new Map<number, Connection>()
  #lastConnection = 0
  #route = 0
  #side: SideConnection | undefined

  constructor(setup: SessionTransportSetup) {
    const { name, life } = setup
    this.#setup = setup
    this.secret = `${name.replace(/\W/g, '')}of${life}`.padEnd(16, '_')
    this.moves = new MoveChecker(name)
    this.first = this.#parameters(1)
    this.#takeRoute(this.#connect())
  }

  isRoute(connection: number): boolean {
    return connection === this.#route && !this.isClosing
  }

  #takeRoute(number: number): void {
    this.#route = number
    this.connection = this.#connections.get(number)
    if (this.connection !== undefined) this.#setup.onRoute(this.connection)
  }

  #parameters(connection: number): Terms {
    return { connection, outliveMs: this.#setup.outliveMs || 10_000, mayBreak: true }
  }

  #connect(): number {
    const { name, life, connect, outliveMs, connectionMs, onExpired, process } = this.#setup
    const { pid } = process
    this.#lastConnection += 1
    const number = this.#lastConnection
    const connection = connect(`${name}.${life}`, {
      onEvent: (event) => this.hear({ kind: 'event', connection: number, event: event }),
      onExpired: () => this.connection === connection && onExpired(),
      onStopped: () => this.connection === connection && this.#setup.onStopped(),
      onCut: () =>
        this.hear({ kind: 'disconnected', connection: number, reason: 'cut', isOwn: false }),
      process: outliveMs ? undefined : { name: LOCAL_NAME, isDead: () => process.pid !== pid },
    })
    if (connection !== undefined) this.#connections.set(number, connection)
    // Local connections are reset only in worlds that ask for broken connections.
    if (outliveMs || (outliveMs === 0 && connectionMs !== undefined)) this.#cutLater(number)
    return number
  }

  /** Opens a side connection for the current route. */
  openSide(target: SideTarget): SideConnection {
    const route = this.#route
    this.#side = openSide(this.#setup, target, (pong) => {
      this.moves.onEvent(route, pong, this.#setup.process.now())
      return !this.isFrozen
    })
    return this.#side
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
    const input = { kind: 'disconnected', connection: number, reason: 'cut', isOwn: false } as const
    at(now() + (tunnelMs === undefined ? 0 : random.below(tunnelMs)), () => this.hear(input))
  }

  #dial(): void {
    const { random, now, at, whenRunning, put, latencyMs } = this.#setup
    at(now() + 1 + random.below(1 + 2 * latencyMs), () =>
      whenRunning(() => {
        if (this.isFrozen) return
        const number = this.#connect()
        put(
          this.#connections.has(number)
            ? { kind: 'dialed', ...this.#parameters(number) }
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
    this.#side?.close()
  }

  hear(input: ConnectionInput): void {
    const { process, whenRunning, put } = this.#setup
    whenRunning(() => {
      if (this.isFrozen) return
      if (input.kind === 'event') this.moves.onEvent(input.connection, input.event, process.now())
      if (input.kind === 'disconnected') this.#connections.delete(input.connection)
      put(input)
    })
  }

  carryOut(output: ConnectionOutput): void {
    if (output.kind === 'send') this.#send(output.connection, output.call)
    else if (output.kind === 'dial') this.#dial()
    else this.#hangUp(output.connection)
  }

  #hangUp(connection: number): void {
    this.#connections.get(connection)?.cut(0)
    if (this.isRoute(connection)) this.#setup.onRouteCut()
    this.#connections.delete(connection)
  }

  #send(connection: number, call: SessionCall): void {
    const { process, random, onMoved } = this.#setup
    const write = (): void => this.#connections.get(connection)?.call(call)
    if (this.delaysPings && call.kind === 'ping') process.whenRunning(write)
    else write()
    if (call.kind !== 'confirm' || this.isClosing) return
    this.moves.onConfirm(connection, call, process.now())
    // A careless client may close its previous connection, whether or not that node knows of the
    // failover.
    if (random.chance(1, 2)) this.#hangUp(this.#route)
    this.#takeRoute(connection)
    this.isMoving = true
    onMoved()
    if (this.connection?.isOpen === false) this.#setup.onRouteCut()
    if (this.breaksMoves) this.cutRoute()
  }
}
