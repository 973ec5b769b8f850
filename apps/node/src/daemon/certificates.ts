/** Loads the daemon's TLS certificates: at startup, when their files change, and on SIGHUP. */
import { unwatchFile, watchFile } from 'node:fs'
import { stat } from 'node:fs/promises'
import { readPemFile } from '@holdfast/driver/internal'
import type { Millis } from '@holdfast/primitives'
import { messageOf } from '../options/errors.ts'
import type { NodeTls } from '../options/options.ts'
import type { Node } from '../run/node.ts'
import type { Log } from './log.ts'
import type { TlsSettings } from './node-settings.ts'
import { readSettingFile } from './setting-file.ts'

/**
 * Calls `renew` once changed files have been stable for two polls, so that a new certificate is not paired
 * with the old key. Polls because Kubernetes swaps a symlink in the path, which `fs.watch` misses. Returns a
 * function that stops watching.
 */
export function watchCertificates(
  { tlsCert, tlsKey, tlsCa }: TlsSettings,
  renew: () => void,
  pollMs: Millis = 1_000,
): () => void {
  const paths = [...new Set([tlsCert, tlsKey, tlsCa])].filter((path) => path !== undefined)
  let settling: NodeJS.Timeout | undefined
  const onChange = (): void => {
    clearTimeout(settling)
    settling = setTimeout(renew, 2 * pollMs).unref()
  }
  for (const path of paths) watchFile(path, { interval: pollMs, persistent: false }, onChange)
  return () => {
    clearTimeout(settling)
    for (const path of paths) unwatchFile(path, onChange)
  }
}

export async function renewCertificates(
  node: Pick<Node, 'renewTls'>,
  settings: TlsSettings,
  log: Log,
): Promise<void> {
  try {
    const tls = await tlsOf(settings, readAgain)
    if (tls === undefined) {
      log.write('info', 'no-tls', { message: 'has no certificates to reload, and continues' })
      return
    }
    await node.renewTls(tls)
    log.write('info', 'tls-renewed', { message: 'has read its certificates again' })
  } catch (error) {
    const reason = messageOf(error)
    const message = `keeps its old certificates: ${reason}`
    log.write('error', 'tls-not-renewed', { message, fields: { reason } })
  }
}

export async function tlsOf(
  { tlsCert, tlsKey, tlsCa }: TlsSettings,
  read: typeof readPemFile = readPemFile,
): Promise<NodeTls | undefined> {
  const readPem = (key: string, path: string): Promise<string> => readSettingFile(key, path, read)
  if (tlsCert === undefined || tlsKey === undefined) return undefined
  const cert = await readPem('tlsCert', tlsCert)
  const key = await readPem('tlsKey', tlsKey)
  return tlsCa === undefined ? { cert, key } : { cert, key, ca: await readPem('tlsCa', tlsCa) }
}

/** A pipe without a writer would block one of the few threads that also write the node's record. */
async function readAgain(path: string): Promise<string> {
  if ((await stat(path)).isFile()) return await readPemFile(path)
  throw new Error(`${path} is no plain file, so only a start reads it`)
}
