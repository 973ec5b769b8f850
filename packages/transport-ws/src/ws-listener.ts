import type { IncomingMessage, Server } from 'node:http'
import { createServer as createSecureServer, Server as SecureServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import {
  answerHello,
  type Channel,
  type PeerIdentity,
  TransportError,
  type TransportLimits,
} from '@holdfast/transport'
import type { WebSocket, WebSocketServer } from 'ws'
import type { AdmissionLimits } from './admission.ts'
import { ENDS_HEADER, endsAtListener } from './direct.ts'
import { http } from './http.ts'
import { isLoopback } from './loopback.ts'
import type { TlsSettings, WebSocketTransportOptions } from './options.ts'
import { pemOf } from './pem.ts'
import { Challenges, PROOF_HEADER, SCHEME } from './proof.ts'
import { listenerKey } from './shared-key.ts'
import { addressOf, Strangers } from './strangers.ts'
import { type Admitted, createGate, type GateVerdict } from './upgrade-gate.ts'
import { bytesOf, createWebSocketChannel } from './ws-channel.ts'
import { wsLibrary } from './ws-library.ts'
import { socketSettings } from './ws-settings.ts'

export interface ListenerOptions {
  readonly options: WebSocketTransportOptions
  readonly limits: TransportLimits
  readonly admission: AdmissionLimits
  /** Called for every new WebSocket, so that the transport can close it. */
  readonly onWebSocket: (webSocket: WebSocket) => void
  readonly onChannel: (webSocket: WebSocket, channel: Channel) => void
}

/** The limits for a request without an upgrade, which only asks for a challenge. */
const HTTP_SETTINGS = {
  maxHeaderSize: 8_192,
  headersTimeout: 5_000,
  requestTimeout: 10_000,
  connectionsCheckingInterval: 1_000,
  /** A dialer answers its challenge on the same connection. */
  keepAliveTimeout: 5_000,
  requireHostHeader: true,
  insecureHTTPParser: false,
}

const POLICY_VIOLATION = 1008

export class Listener {
  readonly #listening: ListenerOptions
  readonly #local: PeerIdentity
  readonly #server: Server
  readonly #upgrader: WebSocketServer
  readonly #strangers: Strangers
  readonly #challenges: Challenges
  /** The listener's proof for the answer to each request. */
  readonly #proofs = new WeakMap<IncomingMessage, string>()
  readonly #gate: (request: IncomingMessage) => GateVerdict
  /** How many connections have shown the token of clients. */
  #clients = 0

  constructor(listening: ListenerOptions) {
    const { options, limits, admission } = listening
    this.#listening = listening
    this.#local = options.identity
    this.#server = createHttpServer(options)
    if (admission.connectionsMax !== undefined)
      this.#server.maxConnections = admission.connectionsMax
    this.#upgrader = new (wsLibrary().WebSocketServer)({
      ...socketSettings(limits),
      noServer: true,
      clientTracking: false,
    })
    this.#strangers = new Strangers({
      strangersMax: admission.strangersMax,
      perNetworkMax: admission.strangersPerAddressMax,
      patienceMs: limits.handshakeMs,
      onRefusal: (from, reason) => options.onRefusal?.({ from, reason }),
    })
    this.#challenges = new Challenges(limits.handshakeMs)
    this.#gate = createGate({
      tokens: options.tokens,
      challenges: this.#challenges,
      loopbackOnly: isLoopback(options.listen?.host ?? ''),
      peersShowCertificate: options.tls?.ca !== undefined,
    })
    this.#attach()
  }

  #attach(): void {
    const server = this.#server
    server.on('connection', (socket: Socket) => this.#strangers.admit(socket))
    server.on('request', ({ headers, socket }, response) => {
      if (headers.authorization === SCHEME) {
        response.writeHead(401, { 'www-authenticate': this.#challenges.issue(socket) })
      } else response.writeHead(426, { connection: 'close', upgrade: 'websocket' })
      response.end()
    })
    this.#upgrader.on('headers', (headers, request) => {
      headers.push(`${ENDS_HEADER}: ${endsAtListener(request.socket)}`)
      const proof = this.#proofs.get(request)
      if (proof !== undefined) headers.push(`${PROOF_HEADER}: ${proof}`)
    })
    server.on('upgrade', (request, socket, head) => this.#onUpgrade(request, socket, head))
    // A broken request or TLS handshake ends its socket, and nothing else.
    server.on('clientError', (_error, socket) => socket.destroy())
    server.on('tlsClientError', (_error, socket) => socket.destroy())
  }

  #onUpgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const drop = (): void => void socket.destroy()
    socket.on('error', drop)
    const verdict = this.#roomFor(this.#gate(request))
    if (!verdict.ok) {
      this.#refused(request.socket, verdict.reason)
      socket.end(httpRefusal(verdict.status, verdict.reason), drop)
      return
    }
    if (verdict.proof !== undefined) this.#proofs.set(request, verdict.proof)
    this.#strangers.trust(request.socket)
    if (verdict.role === 'client') this.#countClient(socket)
    this.#upgrader.handleUpgrade(request, socket, head, (webSocket) => {
      socket.off('error', drop)
      this.#listening.onWebSocket(webSocket)
      webSocket.once('message', (data, isBinary) => {
        const frame = isBinary ? bytesOf(data) : new Uint8Array()
        this.#onHello(webSocket, request.socket, frame, verdict)
      })
    })
  }

  /**
   * When the node is full, a client with the right token is asked to come again. A node always finds a place.
   */
  #roomFor(verdict: GateVerdict): GateVerdict {
    const { clientsMax } = this.#listening.admission
    if (!verdict.ok || verdict.role === 'peer' || this.#clients < clientsMax) return verdict
    const reason = `${clientsMax} clients are connected already`
    return { ok: false, status: 503, reason }
  }

  #countClient(socket: Duplex): void {
    this.#clients += 1
    socket.once('close', () => {
      this.#clients -= 1
    })
  }

  #onHello(webSocket: WebSocket, socket: Socket, frame: Uint8Array, admitted: Admitted): void {
    const answer = answerHello(frame, this.#local)
    webSocket.send(answer.reply)
    if (!answer.ok) {
      this.#refused(socket, answer.code)
      webSocket.close(POLICY_VIOLATION)
      return
    }
    // A process with the token of a client cannot call itself a peer, nor the other way round.
    if (answer.remote.role !== admitted.role) {
      this.#refused(socket, `the token is not that of a ${answer.remote.role}`)
      webSocket.close(POLICY_VIOLATION)
      return
    }
    this.#strangers.settle(socket)
    const { limits, onChannel } = this.#listening
    const dialer = { remote: answer.remote, tokenName: admitted.tokenName, dialed: false }
    onChannel(webSocket, createWebSocketChannel({ webSocket, socket, limits, ...dialer }))
  }

  #refused(socket: Socket, reason: string): void {
    this.#listening.options.onRefusal?.({ from: addressOf(socket), reason })
  }

  renewTls(tls: TlsSettings): void {
    if (!(this.#server instanceof SecureServer)) return
    this.#server.setSecureContext({ ...pemOf(tls), minVersion: 'TLSv1.3' })
  }

  /** The address that others dial. */
  start(signal: AbortSignal | undefined): Promise<string> {
    const { promise, resolve, reject } = Promise.withResolvers<string>()
    const { listen, advertise } = this.#listening.options
    const { host, port } = listen ?? { host: '', port: 0 }
    const scheme = this.#server instanceof SecureServer ? 'wss' : 'ws'
    const onAbort = (): void => {
      this.#server.close()
      reject(signal?.reason)
    }
    const onError = (cause: Error): void => {
      const address = urlOf(scheme, host, port)
      reject(new TransportError('listen-failed', address, cause.message, { cause }))
    }
    signal?.addEventListener('abort', onAbort, { once: true })
    this.#server.once('error', onError)
    // Without `exclusive` the workers of `node:cluster` would share the port, each as a node of its own.
    this.#server.listen({ host, port, exclusive: true }, () => {
      signal?.removeEventListener('abort', onAbort)
      this.#server.off('error', onError)
      const address = this.#server.address() as AddressInfo
      resolve(advertise ?? urlOf(scheme, host, address.port))
    })
    return promise
  }

  /**
   * Stops accepting connections, and closes those that have not said whose they are. Resolves when every socket
   * is closed.
   */
  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => void this.#server.close(() => resolve()))
    this.#strangers.close()
    await closed
  }
}

function createHttpServer(options: WebSocketTransportOptions): Server {
  const { tls, sharedKey } = options
  if (tls === undefined && sharedKey !== undefined) {
    return createSecureServer({ ...HTTP_SETTINGS, ...listenerKey(sharedKey) })
  }
  if (tls === undefined) return http().createServer(HTTP_SETTINGS)
  return createSecureServer({
    ...HTTP_SETTINGS,
    ...pemOf(tls),
    minVersion: 'TLSv1.3',
    // Clients need no certificate. The gate checks those of peers.
    ...(tls.ca === undefined ? {} : { requestCert: true, rejectUnauthorized: false }),
  })
}

function httpRefusal(status: number, reason: string): string {
  return [
    `HTTP/1.1 ${status} ${http().STATUS_CODES[status] ?? 'Refused'}`,
    'Connection: close',
    'Content-Type: text/plain; charset=utf-8',
    `Content-Length: ${Buffer.byteLength(reason)}`,
    '',
    reason,
  ].join('\r\n')
}

function urlOf(scheme: string, host: string, port: number): string {
  return `${scheme}://${host.includes(':') ? `[${host}]` : host}:${port}`
}
