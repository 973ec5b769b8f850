import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import {
  type Channel,
  createOpening,
  type DialTarget,
  helloFrame,
  type Opening,
  readAnswer,
  TransportError,
  type TransportLimits,
} from '@holdfast/transport'
import type { ClientOptions, WebSocket } from 'ws'
import { ENDS_HEADER, isDirect } from './direct.ts'
import { failureOfConnection, failureOfResponse } from './failure.ts'
import { isLoopback } from './loopback.ts'
import { SUBPROTOCOLS, type WebSocketTransportOptions } from './options.ts'
import { pemOf } from './pem.ts'
import { type Answer, PROOF_HEADER } from './proof.ts'
import { dialerKey } from './shared-key.ts'
import { askForTicket } from './ticket.ts'
import { bearer } from './token.ts'
import { bytesOf, createWebSocketChannel } from './ws-channel.ts'
import { wsLibrary } from './ws-library.ts'
import { type SocketSettings, socketSettings } from './ws-settings.ts'

export interface DialerOptions {
  readonly options: WebSocketTransportOptions
  readonly limits: TransportLimits
  readonly onWebSocket: (webSocket: WebSocket) => void
  readonly onChannel: (webSocket: WebSocket, channel: Channel) => void
}

/** Begins to dial. Every failure reaches the caller through the opening, as a `TransportError`. */
export function openChannel(
  dialer: DialerOptions,
  target: DialTarget,
  signal: AbortSignal | undefined,
): Opening<Channel> {
  const { limits } = dialer
  const abandoned = new AbortController()
  const opening = createOpening<Channel>({
    address: target.address,
    handshakeMs: limits.handshakeMs,
    signal,
    abandon: () => abandoned.abort(),
  })
  const refusal = addressRefusal(target.address, dialer.options)
  if (refusal !== undefined) opening.fail(refusal)
  else void upgrade({ dialer, target, opening, abandoned: abandoned.signal })
  return opening
}

interface Dial {
  readonly dialer: DialerOptions
  readonly target: DialTarget
  readonly opening: Opening<Channel>
  readonly abandoned: AbortSignal
}

async function upgrade({ dialer, target, opening, abandoned }: Dial): Promise<void> {
  const { identity, tokens } = dialer.options
  const { address } = target
  const token = tokens[identity.role]
  try {
    const { WebSocket } = wsLibrary()
    // The token itself is sent only after the listener has shown a certificate, or the shared key.
    const isReadable = new URL(address).protocol === 'ws:'
    const ticket =
      token !== undefined && isReadable ? await askForTicket(address, token, abandoned) : undefined
    if (abandoned.aborted) return
    const webSocket = new WebSocket(address, [SUBPROTOCOLS[identity.role]], {
      ...clientOptions(dialer),
      ...(ticket === undefined
        ? { headers: token === undefined ? {} : { authorization: bearer(token) } }
        : { headers: { authorization: ticket.answer.authorization }, agent: ticket.agent }),
    })
    abandoned.addEventListener('abort', () => webSocket.terminate(), { once: true })
    dialer.onWebSocket(webSocket)
    shakeHands({ webSocket, dialer, target, opening, answer: ticket?.answer })
  } catch (cause) {
    if (TransportError.is(cause)) return opening.fail(cause)
    // Callers in JavaScript may give any value as a certificate.
    const detail = cause instanceof Error ? cause.message : String(cause)
    opening.fail(new TransportError('refused', address, detail, { cause }))
  }
}

interface Handshake {
  readonly webSocket: WebSocket
  readonly dialer: DialerOptions
  readonly target: DialTarget
  readonly opening: Opening<Channel>
  /** Checks that the listener knows the token. Absent when a certificate has shown that already. */
  readonly answer: Answer | undefined
}

function shakeHands({ webSocket, dialer, target, opening, answer: own }: Handshake): void {
  const { limits, options } = dialer
  const { address, node } = target
  let upgraded: { readonly socket: Socket; readonly isDirect: boolean } | undefined

  const fail = (code: 'unreachable' | 'refused', detail: string): void =>
    opening.fail(new TransportError(code, address, detail))

  webSocket.once('upgrade', ({ socket, headers }: IncomingMessage) => {
    upgraded = { socket, isDirect: isDirect(socket, headers[ENDS_HEADER.toLowerCase()]) }
    if (own?.isRight(headers[PROOF_HEADER.toLowerCase()]) === false) {
      fail('refused', 'the other side does not know the token')
    }
  })
  webSocket.once('open', () => webSocket.send(helloFrame(options.identity, node)))
  webSocket.once('unexpected-response', (_request, response) => {
    void failureOfResponse(address, response).then(opening.fail)
  })
  webSocket.once('error', (cause) => opening.fail(failureOfConnection(address, cause)))
  webSocket.once('close', (code) => fail('unreachable', `the connection ended (${code})`))
  webSocket.once('message', (data, isBinary) => {
    const frame = isBinary ? bytesOf(data) : new Uint8Array()
    const answer = readAnswer(frame, options.identity, node)
    if (!answer.ok) {
      opening.fail(new TransportError(answer.code, address, 'the handshake was refused'))
      return
    }
    if (upgraded === undefined) {
      fail('refused', 'the connection was not upgraded')
      return
    }
    const { remote } = answer
    const channel = createWebSocketChannel({ webSocket, ...upgraded, limits, remote, dialed: true })
    dialer.onChannel(webSocket, channel)
    opening.open(channel)
  })
}

function clientOptions({
  options: { tls, sharedKey },
  limits,
}: DialerOptions): ClientOptions & SocketSettings {
  const plain = { ...socketSettings(limits), followRedirects: false }
  if (tls !== undefined) return { ...plain, ...pemOf(tls), minVersion: 'TLSv1.3' }
  // The types of `ws` know only some of the options that it passes on to TLS.
  return { ...plain, ...(sharedKey && (dialerKey(sharedKey) as object)) }
}

/** The reason why an address is not dialed at all; `undefined` when it may be dialed. */
function addressRefusal(
  address: string,
  options: WebSocketTransportOptions,
): TransportError | undefined {
  const url = URL.parse(address)
  const isOurs = url !== null && (url.protocol === 'ws:' || url.protocol === 'wss:')
  if (!isOurs || url.hash !== '' || url.username !== '') {
    const detail = 'an address has the form ws://host:port or wss://host:port/path'
    return new TransportError('unreachable', address, detail)
  }
  const readable = url.protocol === 'ws:' && !isLoopback(url.hostname)
  if (readable && options.allowInsecure !== true) {
    const detail = 'the token would travel readable: use wss://, or set allowInsecure'
    return new TransportError('refused', address, detail)
  }
  return undefined
}
