/** The options of `connect`, and their check. */
import {
  faultIn,
  isFlag,
  isOneOf,
  isShape,
  isText,
  isUnion,
  type Millis,
  type Shapes,
  worded,
} from '@holdfast/primitives'
import type { ClientLimits } from '@holdfast/session'
import type { TlsSettings } from '@holdfast/transport-ws'
import { assertObject, isAbortSignal } from './check-options.ts'
import type { DialOptions } from './dial.ts'
import type { ClusterOptions } from './session-keeper.ts'

/** How `connect` finds a node, and how the sessions behave. */
export interface ConnectOptions extends Omit<ClusterOptions, 'openPort' | 'others'>, DialOptions {
  /** Aborts the attempt to connect. It does not end an open session. */
  readonly signal?: AbortSignal
  /**
   * How long this program may block its event loop without losing its locks, ms. Above 0 the connection gets a
   * thread of its own, which keeps the locks meanwhile. A program that hangs loses them up to 3 s after this
   * time. Default 0: the locks are lost when the program blocks for about 2.5 s.
   */
  readonly mayBlockMs?: Millis
  /**
   * For a program with one address. The program asks that node for the others. It takes backups of its locks there,
   * and moves there when its node leaves or dies. Default true.
   */
  readonly follow?: boolean
}

const isMillis = worded(
  'a number of ms, 0 or more',
  (value) => typeof value === 'number' && value >= 0,
)
const isFunction = worded('a function', (value) => typeof value === 'function')
const isSignal = worded('an AbortSignal', isAbortSignal)
const isString = worded('a text', isText(Number.POSITIVE_INFINITY))
const isSwitch = worded('true or false', isFlag)
const isPem = worded(
  'a text or bytes in PEM',
  // In a test environment such as Jest, a `Buffer` is no instance of the environment's `Uint8Array`.
  (value) => typeof value === 'string' || ArrayBuffer.isView(value),
)

const shapes: Shapes<ConnectOptions & { readonly kind: 'connect' }> = {
  connect: [
    {},
    {
      cluster: isString,
      token: isString,
      order: worded('given or random', isOneOf(['given', 'random'])),
      tls: isShape<TlsSettings>({}, { cert: isPem, key: isPem, ca: isPem }),
      patienceMs: isMillis,
      outliveMs: isMillis,
      signal: isSignal,
      follow: isSwitch,
      mayBlockMs: isMillis,
      name: isString,
      portsMax: isMillis,
      reconnect: isSwitch,
      onCallbackError: isFunction,
      limits: isShape<Partial<ClientLimits>>(
        {},
        {
          pendingCallsMax: isMillis,
          pingMsMax: isMillis,
          guardMs: isMillis,
          openMs: isMillis,
          backUpAfterMs: isMillis,
        },
      ),
      clock: worded('a clock', (value) => typeof value === 'object' && value !== null),
    },
  ],
}
const isConnect = isUnion(shapes)
const faultOf = faultIn(shapes)

/** Throws `TypeError` for an unknown option of `connect`, or one of a wrong type. */
export function assertConnectOptions(options: ConnectOptions): void {
  assertObject(options, '`connect`', 'cluster: "shop"')
  const named = { ...options, kind: 'connect' } as const
  if (!isConnect(named)) throw new TypeError(faultOf(named))
}
