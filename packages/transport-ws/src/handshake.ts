/** The HTTP exchange before a WebSocket, for the dialer and the listener. */
import type { Agent, IncomingMessage } from 'node:http'
import type { TransportError } from '@holdfast/transport'
import {
  type Answer,
  answerChallenge,
  type Dial,
  type Door,
  dialerTls,
  failureOfConnection,
  failureOfStatus,
  isLoopback,
  lookupInTurn,
  roleOf,
  SCHEME,
  SHOWN_MAX,
  type Verdict,
} from '@holdfast/transport/internal/sockets'

/**
 * The headers in which a dialer and a listener prove that they know the token.
 *
 *     dialer    GET /  Authorization: Holdfast
 *     listener  401    WWW-Authenticate: Holdfast CHALLENGE
 *     dialer    upgrade, Authorization: Holdfast NONCE PROOF CHALLENGE
 *     listener  101    Holdfast-Proof: PROOF
 */
export const PROOF_HEADER = 'Holdfast-Proof'

/** The header of the upgrade's response that has a digest of the socket as the listener sees it. */
export const ENDS_HEADER = 'Holdfast-Ends'

/** The module `node:http`. An `import` of it reads each of its getters, and so loads all of `fetch`, which slows each start. */
export function http(): typeof import('node:http') {
  return process.getBuiltinModule('node:http')
}

/** Turns what went wrong in a dial into a `TransportError` that names the cause. */

/** The error for a response that neither upgrades nor challenges. */
export async function failureOfResponse(
  address: string,
  response: IncomingMessage,
): Promise<TransportError> {
  const { statusCode: status = 0 } = response
  const cause = (await reasonIn(response)) || guessCause(response)
  return failureOfStatus(address, status, `HTTP status ${status}`, cause)
}

/** A listener gives its reason as a short plain text. The error page of a proxy is HTML. */
async function reasonIn(response: IncomingMessage): Promise<string> {
  if (response.headers['content-type']?.startsWith('text/plain') !== true) return ''
  let reason = ''
  try {
    for await (const bytes of response) {
      reason += String(bytes)
      if (reason.length >= SHOWN_MAX) break
    }
  } catch {
    // The status tells enough when the rest of the response is lost.
  }
  return reason.trim()
}

function guessCause({ statusCode = 0, headers }: IncomingMessage): string {
  if (headers.location !== undefined) return `it redirects to ${headers.location}`
  if (statusCode === 101)
    return 'this runtime cannot open a WebSocket: use Node.js, or Bun from 1.5'
  if (statusCode === 426) return 'a proxy must pass on the headers Upgrade and Connection'
  if (statusCode >= 500) return 'no node answers behind the proxy'
  return 'the program that listens there is no node, or a proxy does not pass this request on'
}

/**
 * What a dialer needs to authenticate: its answer to the challenge, and the HTTP agent that keeps the
 * connection alive.
 */
export interface SolvedChallenge {
  readonly answer: Answer
  readonly agent: Agent
}

/** Asks the listener for a challenge and answers it. Rejects with `TransportError`. */
export function solveChallenge(dial: Dial, token: string): Promise<SolvedChallenge> {
  const {
    target: { address },
    abandoned: signal,
  } = dial
  const url = new URL(address.replace(/^ws/i, 'http'))
  const isSecure = url.protocol === 'https:'
  const { Agent, get } = isSecure ? process.getBuiltinModule('node:https') : http()
  const settings = { keepAlive: true, maxSockets: 1, lookup: lookupInTurn(address) }
  const agent = new Agent({ ...settings, ...(isSecure && dialerTls(dial)) })
  signal.addEventListener('abort', () => agent.destroy(), { once: true })
  return new Promise((resolve, reject) => {
    const onResponse = (response: IncomingMessage): void => {
      const answer = answerChallenge(response.headers['www-authenticate'], token)
      // The connection is free for the next request once this response was read to its end.
      if (answer !== undefined) response.resume().once('end', () => resolve({ answer, agent }))
      else void failureOfResponse(address, response).then(reject)
    }
    get(url, { agent, headers: { authorization: SCHEME } }, onResponse).on('error', (cause) =>
      reject(failureOfConnection(address, cause)),
    )
  })
}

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
