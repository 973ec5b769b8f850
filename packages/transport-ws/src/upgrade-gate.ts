import type { IncomingMessage } from 'node:http'
import { type Door, isLoopback, roleOf, type Verdict } from '@holdfast/transport/internal/sockets'

const HEADERS_MAX = 32

const refuse = (status: number, reason: string): Verdict => ({ ok: false, status, reason })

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
export function authorizeUpgrade(
  request: IncomingMessage,
  acceptor: Door,
  isLoopbackOnly: boolean,
): Verdict {
  const refused =
    checkBrowser(request) ?? (isLoopbackOnly ? checkHost(request) : undefined) ?? checkForm(request)
  if (refused !== undefined) return refused
  const { headers, socket } = request
  const role = roleOf(headers['sec-websocket-protocol'])
  if (role === undefined) return refuse(400, 'no known subprotocol was asked for')
  return acceptor.admit(socket, role, headers.authorization ?? '')
}

function checkBrowser(request: IncomingMessage): Verdict | undefined {
  const { headers } = request
  const fromBrowser =
    headers.origin !== undefined ||
    headers['sec-websocket-origin'] !== undefined ||
    headers['sec-fetch-mode'] !== undefined
  return fromBrowser ? refuse(403, 'browsers are not served') : undefined
}

function checkHost(request: IncomingMessage): Verdict | undefined {
  const host = hostOfHeader(request.headers.host ?? '')
  if (host !== undefined && isLoopback(host)) return undefined
  return refuse(403, 'the Host header names another machine: a proxy must put localhost there')
}

function checkForm(request: IncomingMessage): Verdict | undefined {
  const { headers, rawHeaders } = request
  if (rawHeaders.length > 2 * HEADERS_MAX) return refuse(431, 'too many headers')
  if (headers['sec-websocket-version'] !== '13') return refuse(400, 'unknown WebSocket version')
  if (headers['sec-websocket-extensions'] !== undefined) {
    return refuse(400, 'WebSocket extensions are not spoken')
  }
  return undefined
}

/** The host of a `Host` header, without its port; `undefined` for a malformed header. */
function hostOfHeader(header: string): string | undefined {
  const match = /^(\[[0-9a-fA-F:.]{2,45}\]|[a-zA-Z0-9.-]{1,253})(?::\d{1,5})?$/.exec(header)
  return match?.[1]
}
