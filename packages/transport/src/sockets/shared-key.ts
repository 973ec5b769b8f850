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

/** The identity of a key that all processes have. That of a pair's key is the dialer's public key. */
const SHARED = 'holdfast'

export function listenerKey(
  keyOf: (publicKey: string | undefined) => string | undefined,
): TlsOptions {
  return {
    ...SUITES,
    pskCallback(_socket, identity) {
      const key = keyOf(identity === SHARED ? undefined : identity)
      return key === undefined ? null : Buffer.from(key)
    },
  }
}

export function dialerKey(key: string, identity: string = SHARED): ConnectionOptions {
  return {
    ...SUITES,
    pskCallback: () => ({ identity, psk: Buffer.from(key) }),
    // Node.js asks this only when the listener has answered with a certificate, and so has not proved the key.
    checkServerIdentity: () =>
      new Error('the other side shows a certificate, and not the shared key'),
  }
}
