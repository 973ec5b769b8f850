/** The server side of the WebSocket transport: authenticates HTTP upgrades and opens channels. */
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import {
  type Admitted,
  type Door,
  endsAtListener,
  isLoopback,
  SCHEME,
  type Side,
} from '@holdfast/transport/internal/sockets'
import type { WebSocket } from 'ws'
import { authorizeUpgrade, ENDS_HEADER, http, PROOF_HEADER } from './handshake.ts'
import { bytesOf, createWebSocketChannel } from './ws-channel.ts'
import { wsLibrary } from './ws-library.ts'
import { socketSettings } from './ws-settings.ts'

/**
 * The limits for a request without an upgrade, which only asks for a challenge. The acceptor enforces its
 * timeout.
 */
const HTTP_SETTINGS = {
  maxHeaderSize: 8_192,
  /** A dialer answers its challenge on the same connection. */
  keepAliveTimeout: 5_000,
  requireHostHeader: true,
  insecureHTTPParser: false,
}

const POLICY_VIOLATION = 1008

/** Returns the function that takes each connection which speaks HTTP. */
export function serveWebSockets(acceptor: Door, side: Side): (socket: Socket) => void {
  const isLoopbackOnly = isLoopback(side.options.listen?.host ?? '')
  /** The listener's proof for the answer to each request. */
  const proofs = new WeakMap<IncomingMessage, string>()
  const settings = { ...socketSettings(side.limits), noServer: true, clientTracking: false }
  const upgrader = new (wsLibrary().WebSocketServer)(settings)
  upgrader.on('headers', (headers, request) => {
    headers.push(`${ENDS_HEADER}: ${endsAtListener(request.socket)}`)
    const proof = proofs.get(request)
    if (proof !== undefined) headers.push(`${PROOF_HEADER}: ${proof}`)
  })

  const server = http().createServer(HTTP_SETTINGS, ({ headers }, response) => {
    if (headers.authorization === SCHEME) {
      response.writeHead(401, { 'www-authenticate': acceptor.challenges.issue() })
    } else response.writeHead(426, { connection: 'close', upgrade: 'websocket' })
    response.end()
  })
  server.on('upgrade', (request, stream, head) => {
    const { socket } = request
    acceptor.confirm(socket, authorizeUpgrade(request, acceptor, isLoopbackOnly), (verdict) => {
      if (!verdict.ok) {
        acceptor.report(socket, verdict.reason)
        stream.end(httpRefusal(verdict.status, verdict.reason), () => stream.destroy())
        return
      }
      if (verdict.proof !== undefined) proofs.set(request, verdict.proof)
      upgrader.handleUpgrade(request, stream, head, (webSocket) =>
        awaitHello(acceptor, side, { webSocket, socket, admitted: verdict }),
      )
    })
  })
  // A broken request ends its socket, and nothing else.
  server.on('clientError', (_error, socket) => socket.destroy())
  return (socket) => void server.emit('connection', socket)
}

interface Upgraded {
  readonly webSocket: WebSocket
  readonly socket: Socket
  readonly admitted: Admitted
}

function awaitHello(
  acceptor: Door,
  { limits, track, open }: Side,
  { webSocket, socket, admitted }: Upgraded,
): void {
  track(webSocket, () => webSocket.terminate())
  webSocket.once('message', (data, isBinary) => {
    const { reply, remote } = acceptor.greet(
      socket,
      isBinary ? bytesOf(data) : new Uint8Array(),
      admitted,
    )
    webSocket.send(reply)
    if (remote === undefined) return webSocket.close(POLICY_VIOLATION)
    const dialer = { remote, tokenName: admitted.tokenName, dialed: false }
    open(webSocket, createWebSocketChannel({ webSocket, socket, limits, ...dialer }), socket)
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
