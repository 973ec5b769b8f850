/** The TLS settings of a dialer and a listener. */

import { type ConnectionOptions, checkServerIdentity, type TlsOptions } from 'node:tls'
import { isLoopback } from './loopback.ts'
import type { PeerKeys, SocketTransportOptions, TlsSettings } from './options.ts'
import type { Dial } from './protocol.ts'
import { dialerKey, listenerKey } from './shared-key.ts'

type Pem = { readonly [Key in keyof TlsSettings]: Buffer }

/** The certificates and the key, in the form that the TLS of Node.js takes. */
export function pemOf({ cert, key, ca }: TlsSettings): Pem {
  return {
    ...(cert === undefined ? {} : { cert: inUtf8('cert', cert) }),
    ...(key === undefined ? {} : { key: inUtf8('key', key) }),
    ...(ca === undefined ? {} : { ca: inUtf8('ca', ca) }),
  }
}

/** Node.js would silently ignore a CA in UTF-16. */
function inUtf8(name: string, pem: string | Uint8Array): Buffer {
  const text = new TextDecoder().decode(Buffer.from(pem))
  if (text.includes('\0')) throw new TypeError(`tls.${name} is no text in UTF-8: save it as UTF-8`)
  return Buffer.from(text)
}

/** The `peerKeys`, if TLS rests on them. Certificates take precedence over a pre-shared key. */
export function tlsKeysOf(options: SocketTransportOptions): PeerKeys | undefined {
  const { tls, peerKeys, listen, identity } = options
  if (identity.role === 'client') return peerKeys
  return tls === undefined && listen !== undefined && !isLoopback(listen.host)
    ? peerKeys
    : undefined
}

/** `undefined` for a listener without TLS. */
export function listenerTls(options: SocketTransportOptions): TlsOptions | undefined {
  const { tls, sharedKey } = options
  const keys = tlsKeysOf(options)
  if (keys !== undefined) return listenerKey((publicKey) => keys.forListener(publicKey)?.sharedKey)
  if (tls === undefined) return sharedKey && listenerKey(sharedKey)
  return {
    ...pemOf(tls),
    minVersion: 'TLSv1.3',
    // Clients need no certificate. The acceptor checks those of peers.
    ...(tls.ca === undefined ? {} : { requestCert: true, rejectUnauthorized: false }),
  }
}

/** `undefined` for a dialer that has only the defaults of Node.js. */
export function dialerTls({ options, pair }: Dial): ConnectionOptions | undefined {
  const { tls, sharedKey } = options
  const key = pair && tlsKeysOf(options) && dialerKey(pair.sharedKey, pair.publicKey)
  // A client cannot know whether the listener has certificates, so it also accepts a valid one.
  if (key && options.identity.role === 'client')
    return { ...pemOf(tls ?? {}), ...key, checkServerIdentity }
  if (key) return key
  if (tls === undefined) return sharedKey && dialerKey(sharedKey())
  return { ...pemOf(tls), minVersion: 'TLSv1.3' }
}
