import type { TlsSettings } from './options.ts'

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
