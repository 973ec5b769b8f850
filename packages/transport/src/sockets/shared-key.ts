/**
 * TLS 1.3 with a pre-shared key instead of certificates (RFC 8446, 2.2). Each side proves that it has the key, and a
 * fresh key exchange protects each connection.
 */
import type { ConnectionOptions, TlsOptions } from 'node:tls'

/** OpenSSL binds the keys of these callbacks to SHA-256. */
const SUITES = {
  minVersion: 'TLSv1.3',
  ciphers: 'TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256',
} as const

export function listenerKey(key: () => string): TlsOptions {
  return { ...SUITES, pskCallback: () => Buffer.from(key()) }
}

export function dialerKey(key: () => string): ConnectionOptions {
  return {
    ...SUITES,
    pskCallback: () => ({ identity: 'holdfast', psk: Buffer.from(key()) }),
    // Node.js asks this only when the listener has answered with a certificate, and so has not proved the key.
    checkServerIdentity: () =>
      new Error('the other side shows a certificate, and not the shared key'),
  }
}
