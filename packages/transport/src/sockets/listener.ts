import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { createServer as createSecureServer, Server as SecureServer } from 'node:tls'
import { waitByTimer } from '../adapter/wait.ts'
import { Door } from './acceptor.ts'
import { admissionLimits } from './admission.ts'
import { failureOfListening } from './failure.ts'
import type { SocketTransportOptions, TlsSettings } from './options.ts'
import type { Side, SocketProtocol } from './protocol.ts'
import { freeSocketPath } from './socket-path.ts'
import { listenerTls, pemOf } from './tls.ts'

/** A refusal must still reach a dialer that has ended its half of the connection. */
const SERVER_SETTINGS = { allowHalfOpen: true, noDelay: true }
/** The first byte of a TLS connection: the type of a handshake record. */
const TLS_HANDSHAKE = 0x16

/** How long a listener waits for a connection of its own, in ms. */
const CHECK_MS = 3_000

/** Listens on a port, a Unix socket or both. Gives each connection to a protocol, by its first byte. */
export class Listener {
  readonly #side: Side
  readonly #schemes: SocketProtocol['schemes']
  readonly #acceptor: Door
  readonly #handlers: ReadonlyMap<number | undefined, (socket: Socket) => void>
  readonly #port: Server
  readonly #local = createServer(SERVER_SETTINGS)
  readonly #secure: Listener | undefined

  /** `secure` takes over the connections that begin with TLS, and authenticates them as its own. */
  constructor(
    side: Side,
    protocols: readonly [SocketProtocol, ...SocketProtocol[]],
    secure?: Listener,
  ) {
    const { options, limits } = side
    const admission = admissionLimits(options.admission)
    this.#side = side
    this.#secure = secure
    this.#schemes = protocols[0].schemes
    this.#acceptor = new Door(options, limits, admission)
    this.#handlers = new Map(
      protocols.map((one) => [one.firstByte, one.serve(this.#acceptor, side)]),
    )
    this.#port = createPortServer(options)
    for (const server of [this.#port, this.#local]) {
      // A failed `accept`, as in a flood of connections, must not end the process. `start` reports a failure to listen.
      server.on('error', () => undefined)
      server.on('connection', (socket) => this.#acceptor.strangers.admit(socket))
      const ready = server instanceof SecureServer ? 'secureConnection' : 'connection'
      server.on(ready, (socket: Socket) => this.#dispatch(socket))
    }
  }

  #dispatch(socket: Socket): void {
    const drop = (): void => void socket.destroy()
    socket.on('error', drop).once('end', drop)
    socket.once('data', (bytes: Buffer) => {
      if (bytes[0] === TLS_HANDSHAKE && this.#secure !== undefined) {
        this.#acceptor.strangers.settle(socket)
        socket.off('end', drop).pause().unshift(bytes)
        return this.#secure.#adopt(socket)
      }
      const take = this.#handlers.get(bytes[0]) ?? this.#handlers.get(undefined)
      if (take === undefined) {
        this.#acceptor.report(socket, 'the dialer speaks another protocol')
        return drop()
      }
      socket.off('end', drop).pause().unshift(bytes)
      take(socket)
      socket.resume()
    })
  }

  #adopt(socket: Socket): void {
    if (this.#port.listening) this.#port.emit('connection', socket)
    else socket.destroy()
  }

  renewTls(tls: TlsSettings): void {
    if (!(this.#port instanceof SecureServer)) return
    this.#port.setSecureContext({ ...pemOf(tls), minVersion: 'TLSv1.3' })
  }

  unref(): void {
    this.#port.unref()
    this.#local.unref()
  }

  /** Rejects unless each server accepts a connection. */
  async check(): Promise<void> {
    const { listen, socketPath } = this.#side.options
    if (listen !== undefined) await checkServer(this.#port)
    if (socketPath !== undefined) await checkServer(this.#local)
  }

  /** Resolves with the address that others dial: that of the port, if there is one. */
  async start(signal: AbortSignal | undefined): Promise<string> {
    const { listen, socketPath: path, advertise } = this.#side.options
    const scheme = this.#schemes[this.#port instanceof SecureServer ? 'encrypted' : 'readable']
    let address = `unix:${path}`
    try {
      // Without `exclusive` the workers of `node:cluster` would share the endpoint, each as a separate node.
      if (path !== undefined) {
        await freeSocketPath(path)
        // Every user may dial, as on loopback. The token decides who gets in.
        this.#local.listen({ path, exclusive: true, readableAll: true, writableAll: true })
        await once(this.#local, 'listening', { signal })
      }
      if (listen !== undefined) {
        address = urlOf(scheme, listen.host, listen.port)
        this.#port.listen({ host: listen.host, port: listen.port, exclusive: true })
        await once(this.#port, 'listening', { signal })
        address = urlOf(scheme, listen.host, (this.#port.address() as AddressInfo).port)
      }
      return advertise ?? address
    } catch (cause) {
      await this.close()
      signal?.throwIfAborted()
      throw failureOfListening(address, cause as Error)
    }
  }

  /**
   * Stops accepting connections, and closes those still in their handshake. Resolves when every socket is
   * closed.
   */
  async close(): Promise<void> {
    const closed = [this.#port, this.#local].map(
      (server) => new Promise((resolve) => void server.close(resolve)),
    )
    this.#acceptor.strangers.close()
    await Promise.all(closed)
  }
}

/** A completed `connect` proves nothing: the kernel does that even for a process without a free descriptor. */
async function checkServer(server: Server): Promise<void> {
  const at = server.address()
  if (at === null) throw new Error('it does not listen')
  const over = new AbortController()
  const { signal } = over
  const stopWaiting = waitByTimer(CHECK_MS, () => over.abort())
  const socket = typeof at === 'string' ? connect(at) : connect(at.port, at.address)
  socket.on('error', () => undefined)
  try {
    await Promise.all([once(socket, 'connect', { signal }), once(server, 'connection', { signal })])
  } catch (error) {
    throw signal.aborted ? new Error('it has not accepted a connection of its own') : error
  } finally {
    stopWaiting()
    over.abort()
    socket.destroy()
  }
}

function createPortServer(options: SocketTransportOptions): Server {
  const tls = listenerTls(options)
  if (tls === undefined) return createServer(SERVER_SETTINGS)
  // Until its handshake, a socket ends with its dialer's half. Otherwise each health check would time out as a stranger.
  const server = createSecureServer({ ...SERVER_SETTINGS, ...tls, allowHalfOpen: false })
  server.on('secureConnection', (socket) => {
    socket.allowHalfOpen = true
  })
  // A broken handshake ends its socket, and nothing else.
  return server.on('tlsClientError', (_error, socket) => socket.destroy())
}

function urlOf(scheme: string, host: string, port: number): string {
  return `${scheme}://${host.includes(':') ? `[${host}]` : host}:${port}`
}
