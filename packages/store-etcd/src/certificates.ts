/** Loads the TLS files named in a store URL. */
import { createPrivateKey } from 'node:crypto'
import { createSecureContext, type SecureContext } from 'node:tls'
import { StoreSetupError } from '@holdfast/store'
import { certificateIn, followFiles, orRefuse } from '@holdfast/store/internal'

export type Paths = Partial<Record<'ca' | 'cert' | 'key', string>>

/** Throws `StoreSetupError` for an invalid file. The returned function follows a renewal of the files. */
export function certificatesAt(paths: Paths): () => Promise<SecureContext> {
  return followFiles((read) => contextOf(paths, read))
}

function contextOf(paths: Paths, read: (path: string) => Buffer): SecureContext {
  const [ca, cert, key] = (['ca', 'cert', 'key'] as const).map((name) => {
    const path = paths[name]
    if (path === undefined) return undefined
    return orRefuse(`${name}: the file cannot be read`, () => String(read(path)))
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
