import { clientLimits } from '@holdfast/session'
import { readAddresses } from './addresses.ts'
import { assertOptions } from './check-options.ts'
import { type Cluster, createCluster } from './cluster.ts'
import { type ConnectOptions, isConnectOptions } from './connect-options.ts'
import { createPortOpener, dialOnce } from './dial.ts'
import { createOtherNodes } from './follow.ts'
import { createThreadDial } from './thread/dial-in-thread.ts'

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
  const {
    cluster,
    token,
    order,
    tls,
    patienceMs,
    outliveMs,
    signal,
    mayBlockMs = 0,
    follow = true,
    ...clusterOptions
  } = options
  const list = readAddresses(addresses)
  const dial =
    mayBlockMs > 0 ? createThreadDial({ ...clientLimits(options.limits), mayBlockMs }) : dialOnce
  const openPort = createPortOpener(list, options, dial)
  const following =
    follow && list.length === 1 ? { others: createOtherNodes(list[0] ?? '', options) } : {}
  return await createCluster(
    {
      portsMax: list.length,
      backUpFirst: mayBlockMs > 0,
      ...following,
      ...clusterOptions,
      openPort,
    },
    signal,
  )
}
