import type { StoreOptions } from '@holdfast/membership'
import { DATA_LENGTH_MAX, type MembershipFact, TIMINGS } from '@holdfast/membership/internal'
import {
  hasFields,
  isListOf,
  isNodeName,
  isOneOf,
  isShape,
  option,
  optionFaults,
  optionNames,
  optionNamesOf,
  plainOptions,
  secret,
  worded,
} from '@holdfast/primitives/internal'
import type { Store } from '@holdfast/store'
import type { TransportOption } from '@holdfast/transport'
import { isTransportOption } from '@holdfast/transport/internal/sockets'
import type { TlsSettings } from '@holdfast/transport-ws/internal'
import type { ClusterView } from './view.ts'

/** How a process joins its cluster. Give `store` or `peers`. */
export interface JoinOptions extends Omit<StoreOptions, 'servesClients'> {
  /** The store in which the members agree, such as `postgres(url)`. Nothing else is needed then. */
  readonly store?: Store
  /** Without a store: the other initial voters. Each needs a `name`, a `listen.port` and the `peerToken`. With none, it only joins. */
  readonly peers?: readonly { readonly node: string; readonly address: string }[]
  /**
   * Called with each view, and again when it is active. Stop the work that the view gives to others before you return:
   * they may take it at once. Only `leave` waits for a returned promise. Exceptions are not caught.
   */
  readonly onView: (view: ClusterView) => unknown
  /** What the views say about this member, such as its zone: at most 512 bytes as JSON. Default: nothing. */
  readonly data?: unknown
  /** A custom transport, in place of `listen` and `tls`. Default: WebSockets. */
  readonly transport?: TransportOption
  /** Called for events that a log may show, such as `store-away` or `awaits`. */
  readonly onEvent?: (event: MembershipFact) => void
  /** Unique in the cluster. Default with a store: the host name with a random suffix. */
  readonly name?: string
  /** The name of the cluster. Default `holdfast`. */
  readonly cluster?: string
  /** Default: any free port, at the address from which this machine reaches the store, or else at 127.0.0.1. */
  readonly listen?: { readonly host?: string; readonly port?: number }
  /** The address that others dial, if it is not the one that the process listens on. */
  readonly advertise?: string
  /** The secret of the members, at least 16 characters. With a store they need none: it lists their public keys. */
  readonly peerToken?: string
  /** Certificates. Without a store they are needed beyond loopback. */
  readonly tls?: TlsSettings
  /** The directory for this process's voter record. Required with `peers`, except with `quickStart`. */
  readonly dataDir?: string
  /** The timing of a new cluster. Default `default`. */
  readonly timing?: keyof typeof TIMINGS
  /** For tests: bootstraps a cluster without waiting for the leases of an earlier one. Default false. */
  readonly quickStart?: boolean
}

const name = worded('1 to 64 characters of a-z A-Z 0-9 . _ -', isNodeName)
const { text, flag, callback, pem } = option
const length = option.whole(1_000, 3_600_000)

const isOptions = isShape<JoinOptions>(
  { onView: callback },
  {
    store: secret(worded('a store such as postgres(url)', (store) => callback(Object(store).swap))),
    peers: worded(
      'a list of { node, address }',
      isListOf(hasFields({ node: name, address: text }), 100) as never,
    ),
    onEvent: callback,
    data: () => true,
    transport: isTransportOption,
    name,
    cluster: name,
    listen: isShape<NonNullable<JoinOptions['listen']>>(
      {},
      { host: text, port: option.whole(0, 65_535) },
    ),
    advertise: text,
    peerToken: secret(
      worded('16 to 256 visible ASCII characters', (token) =>
        /^[!-~]{16,256}$/.test(String(token)),
      ),
    ),
    tls: secret(isShape<TlsSettings>({}, { cert: secret(pem), key: secret(pem), ca: secret(pem) })),
    dataDir: text,
    timing: worded(
      'default, fast or wan',
      isOneOf(Object.keys(TIMINGS) as (keyof typeof TIMINGS)[]),
    ),
    quickStart: flag,
    outageMs: length,
    aloneMs: length,
    exclusiveName: flag,
  },
)

const NAMES = new Map([...optionNamesOf(isOptions), ['peers', optionNames('node address')]])

/** Returns a plain copy. Throws a `TypeError` that lists all invalid options. */
export function checkOptions(given: JoinOptions): JoinOptions {
  const options = plainOptions(given, NAMES)
  const wrong = optionFaults(isOptions, options, 'joinCluster')
  const errors = wrong.length > 0 ? wrong : conflicts(options)
  if (errors.length > 0) throw new TypeError(errors.join('; '))
  return options
}

/** Throws `TypeError` or `RangeError`. */
export function encodeData(data: unknown): string {
  const text: string | undefined = JSON.stringify(data)
  if (text === undefined) throw new TypeError('data: give a value that JSON can hold, or null')
  const bytes = Buffer.byteLength(text)
  if (bytes <= DATA_LENGTH_MAX) return text
  throw new RangeError(`data: ${bytes} bytes as JSON are more than ${DATA_LENGTH_MAX}`)
}

const isLeaveOptions = isShape<LeaveOptions>({}, { withinMs: option.whole(0, 3_600_000) })

/** The options of `member.leave`. */
export interface LeaveOptions {
  /** How long the promises of `onView` may take, in ms. Default 10,000. */
  readonly withinMs?: number
}

/** Throws `TypeError`. */
export function handoverMsOf(given: LeaveOptions): number {
  const errors = optionFaults(isLeaveOptions, given, 'leave')
  if (errors.length > 0) throw new TypeError(errors.join('; '))
  return given.withinMs ?? 10_000
}

function conflicts(options: JoinOptions): readonly string[] {
  const {
    store,
    peers,
    transport,
    exclusiveName,
    outageMs = store?.defaultOutageMs ?? 60_000,
    aloneMs = 0,
  } = options
  if ((store === undefined) === (peers === undefined))
    return ['joinCluster needs either store or peers']
  const onStore = exclusiveName === true ? (['name'] as const) : []
  const needed = peers === undefined ? onStore : (['name', 'peerToken'] as const)
  const useless =
    peers === undefined
      ? (['dataDir'] as const)
      : (['outageMs', 'aloneMs', 'exclusiveName'] as const)
  return [
    ...needed.filter((key) => options[key] === undefined).map((key) => `${key} is missing`),
    ...useless
      .filter((key) => options[key] !== undefined)
      .map((key) => `${key}: leave it out with ${peers ? 'peers' : 'a store'}`),
    ...(['listen', 'tls'] as const)
      .filter((key) => transport !== undefined && options[key] !== undefined)
      .map((key) => `${key}: leave it out with a custom transport`),
    ...(peers !== undefined && (transport ?? options.listen?.port) === undefined
      ? ['listen.port is missing']
      : []),
    // Voters that forget their votes could bootstrap a second cluster.
    ...(peers !== undefined && options.dataDir === undefined && options.quickStart !== true
      ? ['dataDir is missing: give each voter its own directory, or use a store']
      : []),
    ...(aloneMs > outageMs ? [`aloneMs must not exceed outageMs, which is ${outageMs}`] : []),
  ]
}
