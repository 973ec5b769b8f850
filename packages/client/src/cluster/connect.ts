import { clientLimits } from '@holdfast/session'
import { assertOptions } from '../base/check-options.ts'
import { readAddresses } from '../connection/addresses.ts'
import { createPortOpener, dialOnce } from '../connection/dial.ts'
import { createThreadDial } from '../connection/thread/dial-in-thread.ts'
import { createOtherNodes } from '../session/other-nodes.ts'
import { type Cluster, createCluster } from './cluster.ts'
import { type ConnectOptions, isConnectOptions } from './connect-options.ts'

/**
 * Opens a session on the first node that answers. `addresses` are such as `localhost:7400` or
 * `wss://n1.example.org:7400`, in a list or in one text with commas. While none does, tries again for `patienceMs`. Rejects with
 * `ConnectError`, which has each address and its cause, with `TypeError` for a wrong option, or with the signal's reason.
 */
export async function connect(
  addresses: string | readonly string[],
  options: ConnectOptions = {},
): Promise<Cluster> {
  assertOptions(isConnectOptions, options, 'connect')
  const { cluster, token, order, tls, patienceMs, outliveMs, ...others } = options
  const { signal, mayBlockMs = 0, follow = true, ...clusterOptions } = others
  const list = readAddresses(addresses)
  const dial =
    mayBlockMs > 0 ? createThreadDial({ ...clientLimits(options.limits), mayBlockMs }) : dialOnce
  const openPort = createPortOpener(list, options, dial)
  const following =
    follow && list.length === 1 ? { others: createOtherNodes(list[0] ?? '', options) } : {}
  const defaults = { portsMax: list.length, backUpFirst: mayBlockMs > 0, ...following }
  return await createCluster({ ...defaults, ...clusterOptions, openPort }, signal)
}
