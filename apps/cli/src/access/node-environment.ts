/** A command in a node's container, as under `kubectl exec`, inherits the settings of that node. */
import { join } from 'node:path'
import { readPath, readTokenFile } from '@holdfast/driver/internal'

type Variables = Readonly<Record<string, string | undefined>>

/** The variables that are meant for the node, and so deserve no warning. The image always sets a data directory. */
export async function nodeVariables(variables: Variables): Promise<readonly string[]> {
  if (!('HOLDFAST_DATA_DIR' in variables || 'HOLDFAST_TLS_CERT' in variables)) return []
  const { settingFlags, variableOf } = await import('@holdfast/node/internal/settings')
  return settingFlags.map(({ key }) => variableOf(key))
}

/** A node with a certificate has no plain listener, and must be dialed by a name in that certificate. */
export async function tlsNodeOf(
  variables: Variables,
  token: string | undefined,
): Promise<{ readonly address: string; readonly token: string | undefined } | undefined> {
  if (!('HOLDFAST_TLS_CERT' in variables)) return undefined
  const { HOLDFAST_HOST: bound = '127.0.0.1', HOLDFAST_PORT: port = '7400' } = variables
  const { HOLDFAST_ADVERTISE: advertised, HOLDFAST_DATA_DIR: dataDir } = variables
  const host = bound === '0.0.0.0' || bound === '::' ? 'localhost' : bound
  const tokenFile = dataDir && join(readPath(dataDir), 'client-token')
  return {
    address: advertised ?? `wss://${host.includes(':') ? `[${host}]` : host}:${port}`,
    token: token ?? (tokenFile && (await readTokenFile(tokenFile).catch(() => undefined))),
  }
}
