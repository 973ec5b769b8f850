/** The certificates of a daemon. It reads them at its start, and again at each SIGHUP. */
import { readFile } from 'node:fs/promises'
import type { Node } from '../create-node.ts'
import { NodeError } from '../errors.ts'
import type { NodeTls } from '../options.ts'
import type { Log } from './log.ts'
import type { TlsSettings } from './node-settings.ts'

/** Without TLS the signal keeps its usual meaning: the terminal is gone, and the process ends. */
export function renewOnSignal(node: Node, settings: TlsSettings, log: Log): void {
  if (settings.tlsCert === undefined) return
  const renew = async (): Promise<void> => {
    try {
      const tls = await tlsOf(settings)
      if (tls !== undefined) await node.renewTls(tls)
      log.write('info', 'tls-renewed', { message: 'has read its certificates again', fields: {} })
    } catch (error) {
      const { message: reason } = error as Error
      const message = `keeps its old certificates: ${reason}`
      log.write('error', 'tls-not-renewed', { message, fields: { reason } })
    }
  }
  process.on('SIGHUP', () => void renew())
}

export async function tlsOf({ tlsCert, tlsKey, tlsCa }: TlsSettings): Promise<NodeTls | undefined> {
  if (tlsCert === undefined || tlsKey === undefined) return undefined
  const cert = await readPem('tlsCert', tlsCert)
  const key = await readPem('tlsKey', tlsKey)
  return tlsCa === undefined ? { cert, key } : { cert, key, ca: await readPem('tlsCa', tlsCa) }
}

async function readPem(key: string, path: string): Promise<string> {
  try {
    return await readFile(path, 'utf8')
  } catch (cause) {
    const detail = cause instanceof Error ? cause.message : String(cause)
    throw new NodeError(`${key}: the file cannot be read: ${detail}`, {
      code: 'bad-options',
      cause,
    })
  }
}
