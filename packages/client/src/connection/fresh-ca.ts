/** Reads the CA file for each connection attempt, so that a running program follows a rotation of the CA. */
import { readWholePemFileSync } from '@holdfast/driver/internal'
import { messageOf } from '@holdfast/primitives/internal'
import type { TlsSettings } from '@holdfast/transport-ws/internal'

/** By path. Each thread has its own. */
const lastGood = new Map<string, string>()

/**
 * Synchronous, because a failover cannot wait for a busy event loop or thread pool. Throws `TypeError` if there
 * is no text to fall back on: without one, TLS would trust the public CAs.
 */
export function withFreshCa({ caFile, ...tls }: TlsSettings & { caFile?: string }): TlsSettings {
  if (caFile === undefined) return tls
  try {
    const ca = readWholePemFileSync(caFile)
    lastGood.set(caFile, ca)
    return { ...tls, ca }
  } catch (cause) {
    const ca = lastGood.get(caFile) ?? tls.ca
    if (ca) return { ...tls, ca }
    throw new TypeError(`tls.caFile cannot be read: ${messageOf(cause)}`, { cause })
  }
}
