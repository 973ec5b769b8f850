import { encodingOf } from '@holdfast/primitives/internal'
import type { TlsSettings } from './options.ts'

type Pem = { readonly [Key in keyof TlsSettings]: Buffer }

/** The certificates and the key, in the form that the TLS of Node.js takes. */
export function pemOf({ cert, key, ca }: TlsSettings): Pem {
  return {
    ...(cert === undefined ? {} : { cert: inUtf8(cert) }),
    ...(key === undefined ? {} : { key: inUtf8(key) }),
    ...(ca === undefined ? {} : { ca: inUtf8(ca) }),
  }
}

/** A program may pass the bytes of a UTF-16 file. Node.js would silently ignore such a CA. */
function inUtf8(pem: string | Uint8Array): Buffer {
  const bytes = Buffer.from(pem)
  return Buffer.from(new TextDecoder(encodingOf(bytes)).decode(bytes))
}
