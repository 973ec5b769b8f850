import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import type { PeerRole } from '@holdfast/transport'
import { hostOfHeader, isLoopback } from './loopback.ts'
import { SUBPROTOCOLS, type Tokens, tokensOf } from './options.ts'
import type { Challenges } from './proof.ts'
import { isBearerOf } from './token.ts'

export interface Admitted {
  readonly ok: true
  readonly role: PeerRole
  /** Shows the dialer that the listener knows the token, too. Present when the dialer asked for it. */
  readonly proof: string | undefined
  readonly tokenName: string | undefined
}

export type GateVerdict =
  | Admitted
  | { readonly ok: false; readonly status: number; readonly reason: string }

export interface GateOptions {
  readonly tokens: Tokens
  readonly challenges: Challenges
  /** True when the process listens on loopback only. The `Host` header must then be a name of loopback. */
  readonly loopbackOnly: boolean
  /** True when peers must show a certificate. */
  readonly peersShowCertificate: boolean
}

const HEADERS_MAX = 32

type Rule = (request: IncomingMessage) => GateVerdict | undefined

const refuse = (status: number, reason: string): GateVerdict => ({ ok: false, status, reason })

/**
 * Decides whether a request may become a WebSocket, before any other work is done for it. The order of the
 * rules keeps a web page from learning anything, even whether its token is right:
 *
 * 1. Browsers are refused by their `Origin` header, whatever its value.
 * 2. On loopback only names of loopback are served, because another DNS name may have been rebound to this
 *    machine.
 * 3. The request has no extension and one known subprotocol. (With compression a few bytes could become many.)
 * 4. The request has the token of its role, or the proof of knowing it. With an authority, a peer needs a
 *    certificate as well.
 *
 * The path plays no part, because a proxy may pass its own on.
 */
export function createGate(options: GateOptions): (request: IncomingMessage) => GateVerdict {
  const rules: readonly Rule[] = [
    checkBrowser,
    (request) => (options.loopbackOnly ? checkHost(request) : undefined),
    checkForm,
  ]
  return (request) => {
    for (const rule of rules) {
      const refused = rule(request)
      if (refused !== undefined) return refused
    }
    return admit(request, options)
  }
}

function checkBrowser(request: IncomingMessage): GateVerdict | undefined {
  const { headers } = request
  const fromBrowser =
    headers.origin !== undefined ||
    headers['sec-websocket-origin'] !== undefined ||
    headers['sec-fetch-mode'] !== undefined
  return fromBrowser ? refuse(403, 'browsers are not served') : undefined
}

function checkHost(request: IncomingMessage): GateVerdict | undefined {
  const host = hostOfHeader(request.headers.host ?? '')
  if (host !== undefined && isLoopback(host)) return undefined
  return refuse(403, 'the Host header names another machine: a proxy must put localhost there')
}

function checkForm(request: IncomingMessage): GateVerdict | undefined {
  const { headers, rawHeaders } = request
  if (rawHeaders.length > 2 * HEADERS_MAX) return refuse(431, 'too many headers')
  if (headers['sec-websocket-version'] !== '13') return refuse(400, 'unknown WebSocket version')
  if (headers['sec-websocket-extensions'] !== undefined) {
    return refuse(400, 'WebSocket extensions are not spoken')
  }
  return undefined
}

function admit(request: IncomingMessage, options: GateOptions): GateVerdict {
  const { headers, socket } = request
  const role = roleOf(headers['sec-websocket-protocol'])
  if (role === undefined) return refuse(400, 'no known subprotocol was asked for')
  const named = role === 'client' ? options.tokens.namedClients?.() : undefined
  const tokens = [...tokensOf(options.tokens, role), ...(named?.keys() ?? [])]
  const answer = options.challenges.answer(request, tokens)
  if (answer === 'stale') {
    return refuse(503, 'the challenge is old or of another node: through a balancer, use wss://')
  }
  const proved = answer === 'wrong' ? undefined : answer
  const token = proved?.token ?? tokens.find((one) => isBearerOf(headers.authorization, one))
  if (token === undefined) return refuse(401, `the token of a ${role} is missing or wrong`)
  const needsCertificate = role === 'peer' && options.peersShowCertificate
  const fault = needsCertificate ? certificateFault(socket) : undefined
  if (fault !== undefined) return refuse(401, fault)
  return { ok: true, role, proof: proved?.proof, tokenName: named?.get(token) }
}

function certificateFault(socket: Socket): string | undefined {
  if (socket instanceof TLSSocket && socket.authorized) return undefined
  if (!(socket instanceof TLSSocket) || socket.getPeerX509Certificate() === undefined) {
    return 'a peer must show a certificate of the authority'
  }
  const fault = String(socket.authorizationError)
  const advice = fault === 'INVALID_PURPOSE' ? ': it must allow clientAuth besides serverAuth' : ''
  return `the certificate of the peer is refused (${fault})${advice}`
}

function roleOf(subprotocol: string | undefined): PeerRole | undefined {
  if (subprotocol === SUBPROTOCOLS.peer) return 'peer'
  return subprotocol === SUBPROTOCOLS.client ? 'client' : undefined
}
