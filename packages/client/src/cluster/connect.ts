import { clientLimits } from '@holdfast/session'
import { assertOptions } from '../base/check-options.ts'
import { readAddresses } from '../connection/addresses.ts'
import { createPortOpener, dialOnce } from '../connection/dial.ts'
import { createBranchDial } from '../connection/direct.ts'
import { createThreadDial } from '../connection/thread/dial-in-thread.ts'
import { createOtherNodes } from '../session/other-nodes.ts'
import { type Cluster, openCluster } from './cluster.ts'
import { type ConnectOptions, isConnectOptions } from './connect-options.ts'
import { withSettings } from './settings.ts'

/**
 * Opens a session with the settings of the `holdfast` command: `HOLDFAST_ADDRESS`, the token, the cluster and the authority.
 * They come from the environment, or else from `/etc/holdfast/client.env`. Default: a node on this machine. Options come first.
 */
export function connect(options?: ConnectOptions): Promise<Cluster>
/**
 * Opens a session on the first node that answers. `addresses` are such as `localhost:7400` or
 * `wss://n1.example.org:7400`, in a list or in one text with commas. While none does, tries again for `patienceMs`. Rejects with
 * `ConnectError`, which has each address and its cause, with `TypeError` for a wrong option, or with the signal's reason.
 * Reads the settings of the command only when `addresses` is `undefined`.
 */
export function connect(
  addresses: string | readonly string[] | undefined,
  options?: ConnectOptions,
): Promise<Cluster>
export async function connect(
  first?: string | readonly string[] | ConnectOptions,
  second?: ConnectOptions,
): Promise<Cluster> {
  const hasOnlyOptions = second === undefined && isPlainObject(first)
  const [given = {}] = [hasOnlyOptions ? first : second]
  assertOptions(isConnectOptions, given, 'connect')
  if (first !== undefined && !hasOnlyOptions) return await connectTo(first as string, given)
  const { address, options } = await withSettings(given)
  return await connectTo(address, options)
}

/** A `URL` or a `Set` is a wrong address, and must not lead to the default node. */
function isPlainObject(value: unknown): value is ConnectOptions {
  return Object.prototype.toString.call(value) === '[object Object]'
}

async function connectTo(
  addresses: string | readonly string[],
  options: ConnectOptions,
): Promise<Cluster> {
  const { cluster, token, order, tls, patienceMs, outliveMs, ...others } = options
  const { signal, mayBlockMs = 0, follow = true, direct = true, ...clusterOptions } = others
  const list = readAddresses(addresses)
  const dial =
    mayBlockMs > 0
      ? createThreadDial(
          {
            ...clientLimits(options.limits),
            mayBlockMs,
            lasts: options.reconnect ?? true,
          },
          token,
        )
      : dialOnce
  const openPort = createPortOpener(list, options, dial)
  const following =
    follow && list.length === 1 ? { others: createOtherNodes(list[0] ?? '', options) } : {}
  const defaults = { portsMax: list.length, ...following }
  // A thread, a session that must not move, and a limit of calls each stand for one connection.
  const staysOnOne =
    mayBlockMs > 0 || options.reconnect === false || options.limits?.pendingCallsMax !== undefined
  const dialBranch =
    direct && !staysOnOne ? createBranchDial(list, options, 'others' in following) : undefined
  return await openCluster({ ...defaults, ...clusterOptions, openPort }, signal, dialBranch)
}
