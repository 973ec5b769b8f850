import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll } from 'vitest'

export const tokens = { peer: 'the-token-of-all-peers', client: 'the-token-of-all-clients' }
export const listen = { host: '127.0.0.1', port: 0 }
/** A busy machine may take far longer for many handshakes at once than the usual limit allows. */
export const longHandshake = { handshakeMs: 120_000 }

export const pem = (name: string): string =>
  readFileSync(new URL(`../../transport-ws/test/certificates/${name}.pem`, import.meta.url), 'utf8')
export const tls = { cert: pem('n1-cert'), key: pem('n1-key'), ca: pem('authority') }

/** Returns a function that gives a new path each time. */
export function socketPaths(): () => string {
  const folder = mkdtempSync(join(tmpdir(), 'hf-'))
  afterAll(() => rmSync(folder, { recursive: true }))
  let count = 0
  return () => {
    count += 1
    return join(folder, `${count}.sock`)
  }
}
