import { type ClientLimits, clientLimits, type SessionPort } from '@holdfast/session/internal'
import type { TransportModule, TransportOption } from '@holdfast/transport'
import { resolveTransport } from '@holdfast/transport/internal/sockets'
import { withCallerStack } from '../base/caller-stack.ts'
import { checkedOptions } from '../base/check-options.ts'
import { warnOfFallback } from '../base/fallback-warning.ts'
import { abortable } from '../base/waiting.ts'
import { isAddress, readAddresses } from '../connection/addresses.ts'
import { createPortOpener, type Dial, withClusterWatch, withReports } from '../connection/dial.ts'
import { createLinkDial } from '../connection/direct.ts'
import type { DialLink } from '../connection/driver.ts'
import { memberSourceOf } from '../connection/listed-members.ts'
import { createOtherNodes } from '../connection/node-discovery.ts'
import { dialForThread, loadInThread, ThreadKeepalive } from '../connection/thread/keepalive.ts'
import { SessionManager } from '../manager/session-manager.ts'
import type { ClusterOptions } from '../session/cluster-options.ts'
import type { Session } from '../session/session.ts'
import { type Cluster, clusterOf, createManager, openCluster } from './cluster.ts'
import {
  assertTimeoutCounts,
  type ClientOptions,
  type ConnectOptions,
  isConnectOptions,
  TUNING,
  type Tuning,
} from './connect-options.ts'
import { withEnvironmentToken } from './environment-token.ts'
import { withNoNodeWarning } from './no-node-warning.ts'
import { checkSessionTimeout } from './session-timeout.ts'
import { warnOfSettings, withSettings } from './settings.ts'

/**
 * Opens a session with the settings of the `holdfast` command: `HOLDFAST_ADDRESS`, the access token, the
 * cluster name and the certificate authority. They come from the environment, or else from
 * `/etc/holdfast/client.env`. Default: a node on this machine. Options take precedence.
 */
export function connect(options?: ConnectOptions): Promise<Cluster>
/**
 * Opens a session on the first node that answers. `addresses` is an array or a comma-separated string of
 * addresses such as `localhost:7400` or `wss://n1.example.org:7400`. Retries for `patienceMs`. Rejects with
 * `ConnectError`, which lists each address and its failure, or says that two clusters answer. Also rejects
 * with `TypeError` for an invalid option, or with the signal's reason.
 *
 * Without the option `token` it uses `HOLDFAST_ACCESS_TOKEN` or its file, with `HOLDFAST_TLS_CA`, unless
 * `HOLDFAST_ADDRESS` or `HOLDFAST_CLUSTER` names other nodes. Without `HOLDFAST_ADDRESS` it sends only a proof of that token.
 * Reads the command's other settings only when
 * `addresses` is `undefined`.
 */
export function connect(
  addresses: string | readonly string[] | undefined,
  options?: ConnectOptions,
): Promise<Cluster>
export async function connect(
  first?: string | readonly string[] | ConnectOptions,
  second?: ConnectOptions,
): Promise<Cluster> {
  const target = readArguments(first, second, 'connect')
  try {
    return await openWithSettings(target, async (list, options) => {
      const dial = withClusterWatch(dialForThread, list, options)
      const settled = clusterOptionsOf(list, options, dial)
      const cluster = await openCluster(settled, options.signal, linkDialOf(list, options, dial))
      return await checkSessionTimeout(cluster, options.sessionTimeoutMs)
    })
  } catch (error) {
    throw withCallerStack(error)
  }
}

/**
 * Like `connect`, but returns at once, so it can stand at the top of a module while no node is up. The first call, or
 * `ready`, reads the settings and connects. Calls wait for a node until their timeout or abort.
 */
export function createClient(options?: ClientOptions): Cluster
/** The same for these addresses. Throws `TypeError` for an invalid option. */
export function createClient(
  addresses: string | readonly string[] | undefined,
  options?: ClientOptions,
): Cluster
export function createClient(
  first?: string | readonly string[] | ClientOptions,
  second?: ClientOptions,
): Cluster {
  const target = readArguments(first, second, 'createClient')
  const { given } = target
  if (given.signal !== undefined || given.reconnect === false)
    throw new TypeError('`signal` and `reconnect: false` need `connect`, not `createClient`')
  let uncheckedMs = given.sessionTimeoutMs
  const openPort: ClusterOptions['openPort'] = (...how) =>
    openWithSettings(target, async (list, options) => {
      const dial = withClusterWatch(dialForThread, list, options)
      const settled = clusterOptionsOf(list, options, dial)
      if (uncheckedMs) {
        // A session of its own, because waiting calls begin as soon as the program has one.
        const probe = { openPort: () => settled.openPort(...how), reconnect: false }
        await using asker = await openCluster(probe, how[0], undefined)
        await checkSessionTimeout(asker, uncheckedMs)
        uncheckedMs = undefined
      }
      const port = await settled.openPort(...how)
      manager.configure(settled, linkDialOf(list, options, dial))
      return port
    })
  const manager = createManager({ ...given, openPort: withNoNodeWarning(openPort, true) })
  manager.waitsForNodes = true
  return clusterOf(manager)
}

type TunedOptions = ConnectOptions & Tuning

interface Target {
  /** Absent when the settings name the nodes. */
  readonly list: readonly string[] | undefined
  readonly given: ConnectOptions
}

function readArguments(
  first: string | readonly string[] | ConnectOptions | undefined,
  second: ConnectOptions | undefined,
  whose: string,
): Target {
  const hasOnlyOptions = second === undefined && isPlainObject(first)
  const [options = {}] = [hasOnlyOptions ? first : second]
  const given = { ...checkedOptions(isConnectOptions, options, whose), ...Object(options)[TUNING] }
  assertTimeoutCounts(given)
  const hasList = first !== undefined && !hasOnlyOptions
  return { list: hasList ? listOf(first as string, given) : undefined, given: withTransport(given) }
}

/** Finds the module now, because the working directory may change. */
function withTransport(given: ConnectOptions): ConnectOptions {
  const { transport, tls, mayBlockMs = 0 } = given
  if (transport === undefined) return given
  if (tls !== undefined)
    throw new TypeError('tls: a custom transport encrypts by itself; leave one out')
  if (typeof transport === 'function' && mayBlockMs > 0)
    throw new TypeError(`mayBlockMs: ${NEEDS_MODULE}`)
  return { ...given, transport: resolveTransport(transport) }
}

const NEEDS_MODULE =
  'a thread cannot call the function `transport`: give a module, or mayBlockMs: 0'

async function openWithSettings<Result>(
  { list, given }: Target,
  open: (list: readonly string[], options: ConnectOptions) => Promise<Result>,
): Promise<Result> {
  if (list) return await withEnvironmentToken(list, given, (options) => open(list, options))
  const { address, options } = await withSettings(given)
  return await open(listOf(address, options), options)
}

/** Warns about an invalid address among valid ones, which would otherwise go unnoticed until a failover. */
function listOf(
  addresses: string | readonly string[],
  { transport }: ConnectOptions,
): readonly string[] {
  const list = readAddresses(addresses, transport !== undefined)
  const wrong = transport === undefined ? list.findIndex((one) => !isAddress(one)) : -1
  // An invalid address may contain a password, so the warning gives only its position.
  if (wrong >= 0 && list.some(isAddress))
    warnOfSettings(`entry ${wrong + 1} of the list is no address, and is not dialled: fix it`)
  return [...new Set(list)]
}

/** A `URL` or a `Set` is a wrong address, and must not lead to the default node. */
function isPlainObject(value: unknown): value is ConnectOptions {
  return Object.prototype.toString.call(value) === '[object Object]'
}

function linkDialOf(
  list: readonly string[],
  options: TunedOptions,
  dial: Dial,
): DialLink | undefined {
  const { direct = !memberSourceOf(options), follow = true } = options
  // `reconnect: false` and a limit on pending calls each imply a single connection.
  const staysOnOne = options.reconnect === false || options.limits?.pendingCallsMax !== undefined
  const follows = follow && list.length === 1
  return direct && !staysOnOne ? createLinkDial(list, options, follows, dial) : undefined
}

/** Connects for the commands of an operator. A node that is full still accepts such a session. Rejects like `connect`. */
export function connectAsAdmin(
  addresses: readonly string[],
  given: ConnectOptions,
): Promise<Cluster> {
  return openWithSettings(readArguments(addresses, given, 'connect'), (list, options) => {
    const plain = clusterOptionsOf(list, options)
    const openPort: ClusterOptions['openPort'] = async (...how) =>
      Object.assign(await plain.openPort(...how), { isAdmin: true })
    return openCluster({ ...plain, openPort }, options.signal, undefined)
  })
}

/** The sessions of one program, one after the other. */
export interface Sessions {
  /** For recipes and queries. Its locks are in these sessions. */
  readonly cluster: Cluster
  /** Resolves with the current session or a new one, once a node can grant. */
  next(signal: AbortSignal): Promise<Session>
  /** Ends all sessions, and frees their locks. */
  close(): Promise<void>
}

/**
 * Connects on behalf of another process that relies on the locks. A broken connection therefore never frees
 * them early, and no links are opened. `wrap` gets each port before the session does.
 * `mayBlockMs` is that of the other process, so it starts no thread. Rejects like `connect`.
 */
export async function connectOnBehalf(
  addresses: readonly string[],
  given: Pick<
    TunedOptions,
    | 'cluster'
    | 'token'
    | 'tls'
    | 'transport'
    | 'clock'
    | 'name'
    | 'signal'
    | 'sessionTimeoutMs'
    | 'mayBlockMs'
  >,
  wrap: (port: SessionPort) => SessionPort,
): Promise<Sessions> {
  const options = { ...given, limits: limitsOf(given), mayBlockMs: 0 }
  const plain = clusterOptionsOf(addresses, { ...options, outliveMs: Infinity })
  const openPort: ClusterOptions['openPort'] = (...how) => plain.openPort(...how).then(wrap)
  const manager = new SessionManager({ ...plain, openPort, detectDeadlocks: true })
  // The other process names the locks of its tasks, and the async context here says nothing about them.
  manager.tasks.usesContext = false
  await manager.openFirst(options.signal)
  return {
    cluster: await checkSessionTimeout(clusterOf(manager), given.sessionTimeoutMs),
    next: (signal) => manager.next(signal),
    close: () => manager.close(),
  }
}

/** A hung program keeps its locks for at most this long beyond `mayBlockMs`. */
const BLOCK_MARGIN_MS = 3_000

function limitsOf({ limits, sessionTimeoutMs, mayBlockMs = Infinity }: TunedOptions): ClientLimits {
  return {
    ...clientLimits(limits),
    sessionTimeoutMs: Math.floor(
      sessionTimeoutMs ?? limits?.sessionTimeoutMs ?? mayBlockMs + BLOCK_MARGIN_MS,
    ),
  }
}

function clusterOptionsOf(
  list: readonly string[],
  options: ConnectOptions,
  dial: Dial = withClusterWatch(dialForThread, list, options),
): ClusterOptions {
  const { cluster, token, order, tls, patienceMs, outliveMs, sessionTimeoutMs, ...others } = options
  const {
    signal,
    mayBlockMs = Infinity,
    follow = true,
    direct,
    transport,
    ...clusterOptions
  } = others
  const limits = limitsOf(options)
  const follows = follow && list.length === 1 && !memberSourceOf(options)
  const discovery = follows && createOtherNodes(list[0] ?? '', options)
  const reporting = discovery ? withReports(dial, discovery.onReport) : dial
  const following = discovery && { others: discovery }
  const hasThread = typeof transport !== 'function'
  if (mayBlockMs > 0 && !hasThread) warnOfFallback('thread', NEEDS_MODULE)
  const blocking = mayBlockMs > 0 &&
    hasThread && {
      keepalive: new ThreadKeepalive({ mayBlockMs, given: list, others: discovery || undefined }),
    }
  const ready = blocking && transport ? withModuleInThread(reporting, transport) : reporting
  const openPort = withNoNodeWarning(createPortOpener(list, options, ready))
  return { portsMax: list.length, ...following, ...blocking, ...clusterOptions, limits, openPort }
}

/** The program gets its first connection only when the keepalive thread could dial, too. */
function withModuleInThread(dial: Dial, transport: TransportOption): Dial {
  let loading: Promise<void> | undefined
  return async (addresses, dialing, signal) => {
    loading ??= loadInThread(resolveTransport(transport) as TransportModule)
    await abortable(loading, signal)
    return await dial(addresses, dialing, signal)
  }
}
