import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { helloFrame, readAnswer, TransportError } from '@holdfast/transport'
import {
  type Answer,
  bearer,
  type Dial,
  dialerTls,
  failureOfConnection,
  isDirect,
  lookupInTurn,
  SUBPROTOCOLS,
  withKey,
} from '@holdfast/transport/internal/sockets'
import type { ClientOptions, WebSocket } from 'ws'
import { ENDS_HEADER, failureOfResponse, PROOF_HEADER, solveChallenge } from './handshake.ts'
import { bytesOf, createWebSocketChannel } from './ws-channel.ts'
import { wsLibrary } from './ws-library.ts'
import { type SocketSettings, socketSettings } from './ws-settings.ts'

export async function dialWebSocket(dial: Dial): Promise<void> {
  const { options, target, token, publicKey, abandoned } = dial
  const { address } = target
  const { role } = options.identity
  const { WebSocket } = wsLibrary()
  // The token itself is sent only after the listener has shown a certificate, or the shared key.
  const isHidden = new URL(address).protocol === 'ws:' || options.hidesToken === true
  const solved = token !== undefined && isHidden ? await solveChallenge(dial, token) : undefined
  if (abandoned.aborted) return
  const authorization =
    token === undefined ? token : (solved?.answer.authorization ?? bearer(token))
  const webSocket = new WebSocket(address, [SUBPROTOCOLS[role]], {
    ...clientOptions(dial),
    headers:
      authorization === undefined ? {} : { authorization: withKey(authorization, publicKey) },
    ...(solved && { agent: solved.agent }),
  })
  abandoned.addEventListener('abort', () => webSocket.terminate(), { once: true })
  dial.track(webSocket, () => webSocket.terminate())
  runHandshake(webSocket, dial, solved?.answer)
}

/** `own` checks that the listener knows the token. It is absent when a certificate has shown that already. */
function runHandshake(webSocket: WebSocket, dial: Dial, own: Answer | undefined): void {
  const { limits, options, target } = dial
  const { address, node } = target
  let upgraded: { readonly socket: Socket; readonly isDirect: boolean } | undefined

  const fail = (code: 'unreachable' | 'refused', detail: string): void =>
    dial.fail(new TransportError(code, address, detail))

  webSocket.once('upgrade', ({ socket, headers }: IncomingMessage) => {
    upgraded = { socket, isDirect: isDirect(socket, headers[ENDS_HEADER.toLowerCase()]) }
    if (own?.isRight(headers[PROOF_HEADER.toLowerCase()]) === false) {
      fail('refused', 'the other side does not know the token')
    }
  })
  webSocket.once('open', () => webSocket.send(helloFrame(options.identity, node)))
  webSocket.once('unexpected-response', (_request, response) => {
    void failureOfResponse(address, response).then(dial.fail)
  })
  webSocket.once('error', (cause) => dial.fail(failureOfConnection(address, cause)))
  webSocket.once('close', (code) => fail('unreachable', `the connection ended (${code})`))
  webSocket.once('message', (data, isBinary) => {
    const frame = isBinary ? bytesOf(data) : new Uint8Array()
    const answer = readAnswer(frame, options.identity, node)
    if (!answer.ok) {
      dial.fail(new TransportError(answer.code, address, 'the handshake was refused'))
      return
    }
    if (upgraded === undefined) {
      fail('refused', 'the connection was not upgraded')
      return
    }
    const { remote } = answer
    const channel = createWebSocketChannel({ webSocket, ...upgraded, limits, remote, dialed: true })
    dial.open(webSocket, channel, upgraded.socket)
  })
}

function clientOptions(dial: Dial): ClientOptions & SocketSettings {
  const { limits, target } = dial
  // The types of `ws` know only some of the options that it passes on to the socket.
  const passedOn: object = { ...dialerTls(dial), lookup: lookupInTurn(target.address) }
  return { ...socketSettings(limits), followRedirects: false, ...passedOn }
}
