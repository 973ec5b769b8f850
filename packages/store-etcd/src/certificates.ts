/** Loads the TLS files named in a store URL. */
import { createPrivateKey } from 'node:crypto'
import { createSecureContext, type SecureContext } from 'node:tls'
import { StoreSetupError } from '@holdfast/store'
import { certificateIn, orRefuse, readSmallFile } from '@holdfast/store/internal'

export type Paths = Partial<Record<'ca' | 'cert' | 'key', string>>

/**
 * Throws `StoreSetupError` for an invalid file. The returned function reloads the files, and keeps the last
 * good ones while a renewal is half written.
 */
export function certificatesAt(paths: Paths): () => SecureContext {
  let context = contextOf(paths, false)
  return () => {
    try {
      context = contextOf(paths, true)
    } catch {
      // The next connection tries again.
    }
    return context
  }
}

function contextOf(paths: Paths, isAgain: boolean): SecureContext {
  const [ca, cert, key] = (['ca', 'cert', 'key'] as const).map((name) => {
    const path = paths[name]
    if (path === undefined) return undefined
    return orRefuse(`${name}: the file cannot be read`, () => String(readSmallFile(path, isAgain)))
  })
  if (ca !== undefined) certificateIn(ca, 'ca: the file')
  const own = cert === undefined ? undefined : certificateIn(cert, 'cert: the file')
  if (key !== undefined) {
    const secret = orRefuse('key: the file has no unencrypted key', () => createPrivateKey(key))
    if (own?.checkPrivateKey(secret) === false)
      throw new StoreSetupError('key does not fit cert: give a certificate and its own key')
  }
  return orRefuse('ca, cert or key is unfit', () => createSecureContext({ ca, cert, key }))
}
