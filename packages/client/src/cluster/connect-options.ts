/** The options of `connect`, and their validation. */
import type { Millis } from '@holdfast/primitives'
import { type Check, isShape, isWord, option, secret, worded } from '@holdfast/primitives/internal'
import { TIMEOUT_MS_MAX } from '@holdfast/session/internal'
import { isTransportOption } from '@holdfast/transport/internal/sockets'
import { isSignal } from '../base/check-options.ts'
import type { DialOptions } from '../connection/dial.ts'
import type { TokenSource } from '../connection/fresh-token.ts'
import type { ClusterOptions } from '../session/cluster-options.ts'

/** How `connect` finds a node, and how the sessions behave. */
export interface ConnectOptions
  extends Omit<ClusterOptions, 'openPort' | 'others' | 'portsMax' | 'keepalive' | keyof Tuning>,
    DialOptions {
  /** Aborts the attempt to connect. It does not end an open session. */
  readonly signal?: AbortSignal
  /**
   * Lowers the cluster's session timeout for this program, in ms. Its locks survive a stall or a partition of about
   * this time less 3 s, and others may wait this long if it hangs. With 0 it has only its node's lease, which covers
   * about 2 s; so it is with `reconnect: false`. Default: the cluster's, but at most `mayBlockMs` plus 3,000.
   *
   * The first connection fails with `TypeError` for a value that the cluster cannot honour.
   */
  readonly sessionTimeoutMs?: Millis
  /**
   * Limits how long this program may block its event loop, in ms: it loses its locks up to 3 s after that. By default
   * a thread keeps them through synchronous work of any length. With 0 no thread starts.
   */
  readonly mayBlockMs?: Millis
  /**
   * Node discovery, for a program with one address: the client asks that node for the other members, so that
   * the session can fail over to them. Default true.
   */
  readonly follow?: boolean
  /**
   * A busy program connects to further nodes, and sends each request to the node that masters its name. With false it keeps
   * one connection, and its node relays the calls. Default true.
   */
  readonly direct?: boolean
}

/** The options of `createClient`. Such a client always reconnects, and its calls have their own signals. */
export interface ClientOptions extends Omit<ConnectOptions, 'signal' | 'reconnect'> {}

/** What only tests and simulations set. */
export type Tuning = Pick<ClusterOptions, 'limits' | 'clock'>

/** The key of a `Tuning` in the options of `connect`. */
export const TUNING: unique symbol = Symbol('tuning')

const isTokenSource: Check<TokenSource> = worded(
  'a text, or a function that returns one',
  (value) => typeof value === 'string' || typeof value === 'function',
)

const isSessionTimeout: Check<Millis> = worded(
  'a number of ms from 0 to 10,000, the most that a cluster can have',
  (value) => option.millis(value) && Number(value) <= TIMEOUT_MS_MAX,
)

const isOutliveTime: Check<Millis> = worded(
  'a number of ms from 100 to 10,000, or 0 or Infinity',
  (value) => value === 0 || value === Infinity || (isSessionTimeout(value) && Number(value) >= 100),
)

/** Throws `TypeError` if another option would cut the session timeout short. */
export function assertTimeoutCounts(options: ConnectOptions): void {
  const { sessionTimeoutMs = 0, reconnect } = options
  if (sessionTimeoutMs > 0 && reconnect === false)
    throw new TypeError('sessionTimeoutMs does not go with `reconnect: false`: leave one out')
}

export const isConnectOptions: Check<ConnectOptions> = isShape<ConnectOptions>(
  {},
  {
    cluster: option.text,
    token: secret(isTokenSource),
    transport: isTransportOption,
    order: isWord<NonNullable<ConnectOptions['order']>>({ given: true, random: true }),
    tls: secret(
      isShape<NonNullable<ConnectOptions['tls']>>(
        {},
        {
          cert: option.pem,
          key: option.pem,
          ca: option.pem,
          caFile: option.text,
          hidesToken: option.flag,
        },
      ),
    ),
    patienceMs: option.millis,
    outliveMs: isOutliveTime,
    signal: isSignal,
    follow: option.flag,
    direct: option.flag,
    sessionTimeoutMs: isSessionTimeout,
    mayBlockMs: option.millis,
    name: option.text,
    reconnect: option.flag,
    detectDeadlocks: option.flag,
    trackWork: option.flag,
    onCallbackError: option.callback,
  },
)
