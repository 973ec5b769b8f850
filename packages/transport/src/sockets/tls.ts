/** The TLS settings of a dialer and a listener. */

import { X509Certificate } from 'node:crypto'
import { isIPv6 } from 'node:net'
import nodeTls, { type ConnectionOptions, type PeerCertificate, type TlsOptions } from 'node:tls'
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
  if (keys !== undefined)
    return listenerKey((key) => (key ? keys.forListener(key)?.sharedKey : undefined))
  if (tls === undefined) return sharedKey && listenerKey(sharedKey)
  return {
    ...pemOf(tls),
    minVersion: 'TLSv1.3',
    // Clients need no certificate. The acceptor checks those of peers.
    ...(tls.ca === undefined ? {} : { requestCert: true, rejectUnauthorized: false }),
  }
}

/** As in Node.js, of which 26.4 and 26.5 match no IPv6 address (nodejs/node#64144). */
function checkServerIdentity(host: string, cert: PeerCertificate): Error | undefined {
  const hasAddress = isIPv6(host) && new X509Certificate(cert.raw).checkIP(host) !== undefined
  return hasAddress ? undefined : nodeTls.checkServerIdentity(host, cert)
}

/** What a dialer gives to `tls.connect`. */
export function dialerTls({ options, pair }: Dial): ConnectionOptions {
  const { tls, sharedKey } = options
  const key = pair && tlsKeysOf(options) && dialerKey(pair.sharedKey, pair.publicKey)
  // A client cannot know whether the listener has certificates, so it also accepts a valid one.
  if (key && options.identity.role === 'client')
    return { ...pemOf(tls ?? {}), ...key, checkServerIdentity }
  if (key) return key
  if (tls === undefined) return sharedKey ? dialerKey(sharedKey()) : { checkServerIdentity }
  return { ...pemOf(tls), minVersion: 'TLSv1.3', checkServerIdentity }
}
