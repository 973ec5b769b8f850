import type { SessionPort } from '@holdfast/session'
import { clientLimits } from '@holdfast/session/internal'
import { assertOptions } from '../base/check-options.ts'
import { isAddress, readAddresses } from '../connection/addresses.ts'
import { createPortOpener, dialOnce, OUTLIVE_MS } from '../connection/dial.ts'
import { createBranchDial } from '../connection/direct.ts'
import { createThreadDial } from '../connection/thread/dial-in-thread.ts'
import { SessionKeeper } from '../keeper/session-keeper.ts'
import type { ClusterOptions } from '../session/cluster-options.ts'
import { createOtherNodes } from '../session/other-nodes.ts'
import type { Session } from '../session/session.ts'
import { type Cluster, openCluster } from './cluster.ts'
import { type ConnectOptions, isConnectOptions } from './connect-options.ts'
import { withEnvironmentToken } from './environment-token.ts'
import { warnOfSettings, withSettings } from './settings.ts'

/**
 * Opens a session with the settings of the `holdfast` command: `HOLDFAST_ADDRESS`, the token, the cluster and the authority.
 * They come from the environment, or else from `/etc/holdfast/client.env`. Default: a node on this machine. Options come first.
 */
export function connect(options?: ConnectOptions): Promise<Cluster>
/**
 * Opens a session on the first node that answers. `addresses` are such as `localhost:7400` or
 * `wss://n1.example.org:7400`, in a list or in one text with commas. While none does, tries again for `patienceMs`. Rejects with
 * `ConnectError`, which has each address and its cause, with `TypeError` for a wrong option, or with the signal's reason.
 *
 * Without the option `token` it takes `HOLDFAST_CLIENT_TOKEN` or its file, with `HOLDFAST_TLS_CA`, unless `HOLDFAST_ADDRESS` or
 * `HOLDFAST_CLUSTER` names other nodes. Reads the other settings of the command only when `addresses` is `undefined`.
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
  if (first !== undefined && !hasOnlyOptions) {
    const list = listOf(first as string)
    return await withEnvironmentToken(list, given, (options) => connectTo(list, options))
  }
  const { address, options } = await withSettings(given)
  return await connectTo(listOf(address), options)
}

/** Beside a good address a wrong one gives no error, and the program would miss that node only in a failover. */
function listOf(addresses: string | readonly string[]): readonly string[] {
  const list = readAddresses(addresses)
  const wrong = list.findIndex((one) => !isAddress(one))
  // A wrong address may have a password, so the warning gives only its place.
  if (wrong >= 0 && list.some(isAddress))
    warnOfSettings(`entry ${wrong + 1} of the list is no address, and is not dialled: mend it`)
  return [...new Set(list)]
}

/** A `URL` or a `Set` is a wrong address, and must not lead to the default node. */
function isPlainObject(value: unknown): value is ConnectOptions {
  return Object.prototype.toString.call(value) === '[object Object]'
}

async function connectTo(list: readonly string[], options: ConnectOptions): Promise<Cluster> {
  const { signal, mayBlockMs = 0, direct = true } = options
  const clusterOptions = clusterOptionsOf(list, options)
  // A thread, a session that must not move, and a limit of calls each stand for one connection.
  const staysOnOne =
    mayBlockMs > 0 || options.reconnect === false || options.limits?.pendingCallsMax !== undefined
  const follows = clusterOptions.others !== undefined
  const dialBranch = direct && !staysOnOne ? createBranchDial(list, options, follows) : undefined
  return await openCluster(clusterOptions, signal, dialBranch)
}

/** The sessions of one program, one after the other. */
export interface Sessions {
  /** The present session or a new one, when a node can grant. */
  next(signal: AbortSignal): Promise<Session>
  /** Ends all sessions, and frees their locks. */
  close(): Promise<void>
}

/**
 * Connects for locks that another process relies on. So no broken connection frees them early, and there are no
 * branches. `wrap` gets each port before the session does. Rejects like `connect`.
 */
export async function connectForAnother(
  addresses: readonly string[],
  options: Pick<ConnectOptions, 'cluster' | 'token' | 'tls' | 'clock' | 'name' | 'signal'>,
  wrap: (port: SessionPort) => SessionPort,
): Promise<Sessions> {
  const plain = clusterOptionsOf(addresses, { ...options, outliveMs: OUTLIVE_MS })
  const openPort: ClusterOptions['openPort'] = (...how) => plain.openPort(...how).then(wrap)
  const keeper = new SessionKeeper({ ...plain, openPort }, options.signal)
  await keeper.openFirst(options.signal)
  return keeper
}

function clusterOptionsOf(list: readonly string[], options: ConnectOptions): ClusterOptions {
  const { cluster, token, order, tls, patienceMs, outliveMs, ...others } = options
  const { signal, mayBlockMs = 0, follow = true, direct, ...clusterOptions } = others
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
  return { portsMax: list.length, ...following, ...clusterOptions, openPort }
}
