/** TLS settings for both sides of a connection. Certificates take precedence over a pre-shared key. */
import type { ConnectionOptions, TlsOptions } from 'node:tls'
import type { SocketTransportOptions } from './options.ts'
import { pemOf } from './pem.ts'
import { dialerKey, listenerKey } from './shared-key.ts'

/** `undefined` for a listener without TLS. */
export function listenerTls({ tls, sharedKey }: SocketTransportOptions): TlsOptions | undefined {
  if (tls === undefined) return sharedKey && listenerKey(sharedKey)
  return {
    ...pemOf(tls),
    minVersion: 'TLSv1.3',
    // Clients need no certificate. The acceptor checks those of peers.
    ...(tls.ca === undefined ? {} : { requestCert: true, rejectUnauthorized: false }),
  }
}

/** `undefined` for a dialer that has only the defaults of Node.js. */
export function dialerTls({
  tls,
  sharedKey,
}: SocketTransportOptions): ConnectionOptions | undefined {
  if (tls === undefined) return sharedKey && dialerKey(sharedKey)
  return { ...pemOf(tls), minVersion: 'TLSv1.3' }
}
