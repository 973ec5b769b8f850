import { readFileSync } from 'node:fs'
import { type Cluster, type ConnectOptions, connect, createPortOpener } from '@holdfast/client'

/** What a program needs to reach the cluster. */
export interface ConnectionSettings {
  readonly name: string
  readonly addresses: readonly string[]
  readonly token: string
  readonly certificate: string
}

/** Connects with default settings, apart from a connect timeout long enough for a cluster under faults. */
export function connectBy(
  settings: ConnectionSettings,
  more: ConnectOptions = {},
): Promise<Cluster> {
  return connect(settings.addresses, { ...optionsOf(settings), ...more })
}

/** Dials the first address as `connectBy` does, and returns whether the library has found the node on its own host. */
export async function isOnLoopback(settings: ConnectionSettings): Promise<boolean> {
  const port = await createPortOpener(
    settings.addresses.slice(0, 1),
    optionsOf(settings),
  )(undefined)
  port.close('the address was only tried out')
  return port.mayBreak === false
}

function optionsOf({ name, token, certificate }: ConnectionSettings): ConnectOptions {
  return { name, token, tls: { ca: readFileSync(certificate) }, patienceMs: 60_000 }
}
