/** Passes the program's default CAs to Holdfast's threads: `tls.setDefaultCACertificates` affects one thread only. */
import tls from 'node:tls'

/** Returns a function that sends this thread's default CAs, unless it has sent the same ones before. */
export function caSender(send: (cas: readonly string[]) => void): () => void {
  let sent: readonly string[] | undefined
  return () => {
    // Bun may lack this function.
    if (tls.setDefaultCACertificates === undefined) return
    const cas = tls.getCACertificates()
    if (!isSame(cas, sent)) send(cas)
    sent = cas
  }
}

/** Makes this thread trust the CAs that a `caSender` has sent. */
export function trustCas(cas: readonly string[]): void {
  // Setting an unchanged list would drop the CAs of `--use-openssl-ca`, which no list shows.
  if (!isSame(cas, tls.getCACertificates())) tls.setDefaultCACertificates(cas)
}

function isSame(cas: readonly string[], others: readonly string[] | undefined): boolean {
  return cas.length === others?.length && cas.every((ca, at) => ca === others[at])
}
