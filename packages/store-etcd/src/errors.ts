/** Finds the real cause of a failed request. */
import { connect, isIP, type Socket } from 'node:net'
import { connect as connectSecurely, type SecureContext, TLSSocket } from 'node:tls'
import { StoreSetupError } from '@holdfast/store'

const NEEDS_TLS = 'the server demands TLS: begin the URL with etcds://'
const HAS_NO_TLS = 'the server has no TLS: begin the URL with etcd://, or switch TLS on'
const NEEDS_CLIENT_AUTH =
  "etcd's gateway logs in with the server's own certificate: add clientAuth to its extended key usage"
const CLIENT_AUTH_OID = '1.3.6.1.5.5.7.3.2'
/**
 * The probe timeout. A server that accepts a certificate sends nothing, so there may be no reply to wait for.
 */
const PROBE_MS = 1_000

/** Patterns for error messages from the server or Node.js, each with its advice. */
const SETUP_ERRORS: readonly (readonly [RegExp, string])[] = [
  [/HTTP request.* to an? HTTPS/i, NEEDS_TLS],
  [/wrong version number/, HAS_NO_TLS],
  [
    /CommonName/,
    "with users, etcd's gateway takes no client certificate with a CN: give one without a CN, and a password",
  ],
  [/handshake failed.*certificate|remote error: tls/, NEEDS_CLIENT_AUTH],
  [
    /alert.*(certificate|unknown ca|handshake failure)/,
    'the server demands a client certificate that it trusts: check cert and key',
  ],
  [
    /certificate/,
    "check that ca is the server's authority, and that its certificate names this host",
  ],
  [/permission denied/, 'grant the user readwrite on the prefix of the URL, by default holdfast/'],
  [/authentication failed|user name is empty/, 'check the user and the password'],
  [/^Parse Error/, 'the server is no etcd: check the host and the port'],
]

export function setupErrorIn(text: string, cause?: unknown): StoreSetupError | undefined {
  const advice = SETUP_ERRORS.find(([pattern]) => pattern.test(text))?.[1]
  // OpenSSL wraps the cause in a source location.
  const shown = /SSL routines:[^:]*:([^:]+)/.exec(text)?.[1] ?? text.trim().slice(0, 200)
  return advice === undefined ? undefined : new StoreSetupError(`${shown}: ${advice}`, { cause })
}

/** A gateway that its own server rejects may report only a closed connection. The certificates show the cause. */
export function gatewayRejection(
  message: string | undefined,
  socket: Socket,
): StoreSetupError | undefined {
  if (!(socket instanceof TLSSocket && message && /connection|transport|broken pipe/.test(message)))
    return undefined
  const isMutual = 'subject' in (socket.getCertificate() ?? {})
  const lacksUsage = socket.getPeerCertificate()?.ext_key_usage?.includes(CLIENT_AUTH_OID) === false
  return isMutual && lacksUsage
    ? new StoreSetupError(`${message}: ${NEEDS_CLIENT_AUTH}`)
    : undefined
}

/** etcd hangs up on the wrong protocol, and a reset may overtake its alert. The probes send no login and no record. */
export async function diagnoseDisconnect(
  url: URL,
  secureContext: SecureContext | undefined,
  signal: AbortSignal,
): Promise<StoreSetupError | undefined> {
  const host = url.hostname.replace(/^\[|\]$/g, '')
  const address = { host, port: Number(url.port || (secureContext ? 443 : 80)) }
  const secure = { ...address, ...(isIP(host) === 0 && { servername: host }) }
  if (secureContext === undefined) {
    const text = await firstResponse(connectSecurely(secure), 'secureConnect', signal)
    return /^secureConnect|certificate|alert/.test(text)
      ? new StoreSetupError(NEEDS_TLS)
      : undefined
  }
  const alert = await firstResponse(connectSecurely({ ...secure, secureContext }), 'data', signal)
  const setupError = setupErrorIn(alert)
  if (setupError !== undefined) return setupError
  const plain = connect(address)
  plain.write('GET /version HTTP/1.0\r\n\r\n')
  const text = await firstResponse(plain, 'data', signal)
  return /^HTTP\S+ 200/.test(text) ? new StoreSetupError(HAS_NO_TLS) : undefined
}

/** Resolves with the event's data, or else its name, or with an error's message. */
function firstResponse(socket: Socket, event: string, signal: AbortSignal): Promise<string> {
  const end = (): void => void socket.destroy()
  signal.addEventListener('abort', end)
  if (signal.aborted) end()
  return new Promise<string>((resolve) => {
    socket.setTimeout(PROBE_MS, end)
    socket.on(event, (bytes?: Buffer) => resolve(bytes?.toString() ?? event))
    socket.on('error', ({ message }) => resolve(message)).on('close', () => resolve(''))
  }).finally(() => {
    signal.removeEventListener('abort', end)
    end()
  })
}
