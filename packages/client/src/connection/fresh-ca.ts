/** Reads the CA file for each connection attempt, so that a running program follows a rotation of the CA. */
import { readWholePemFile } from '@holdfast/driver/internal'
import { messageOf } from '@holdfast/primitives/internal'
import { LastKnown } from '@holdfast/transport/internal'
import type { TlsSettings } from '@holdfast/transport-ws/internal'

type WithCaFile = TlsSettings & { readonly caFile?: string }

/** By path. Each thread has its own. */
const texts = new Map<string, LastKnown<string>>()

function textOf(caFile: string): LastKnown<string> {
  const text = texts.get(caFile) ?? new LastKnown()
  texts.set(caFile, text)
  return text
}

/** Rejects with `TypeError` if there is no text to fall back on: without one, TLS would trust the public CAs. */
export async function withFreshCa({ caFile, ...tls }: WithCaFile): Promise<TlsSettings> {
  if (caFile === undefined) return tls
  try {
    return { ...tls, ca: await textOf(caFile).get(() => readWholePemFile(caFile)) }
  } catch (cause) {
    if (tls.ca) return tls
    throw new TypeError(`tls.caFile cannot be read: ${messageOf(cause)}`, { cause })
  }
}

/** Puts the file's last good text into `ca`, for another thread. */
export function withLastCa<Tls extends WithCaFile>(tls: Tls): Tls {
  const ca = tls.caFile && textOf(tls.caFile).value
  return ca ? { ...tls, ca } : tls
}

/** Takes the text that `withLastCa` has given in another thread. */
export function adoptCa({ caFile, ca }: WithCaFile): void {
  if (caFile !== undefined && typeof ca === 'string') textOf(caFile).value = ca
}
