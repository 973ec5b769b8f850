/** Connects to an address, and makes a port for a session. */

import { randomBytes, randomInt } from 'node:crypto'
import type { Millis } from '@holdfast/primitives'
import { isNodeName, messageOf, optionNames, plainOptions } from '@holdfast/primitives/internal'
import { MEMBER_PROGRAM, type SessionPort } from '@holdfast/session/internal'
import { type Transport, TransportError, type TransportOption } from '@holdfast/transport'
import { LastKnown, SHARED_FRAME_BYTES } from '@holdfast/transport/internal'
import {
  customTransport,
  loadTransport,
  ownProcessName,
} from '@holdfast/transport/internal/sockets'
import type { SocketTransportOptions } from '@holdfast/transport/socket-options'
import { delay, performance } from '@holdfast/transport/timers'
import { tcpTransport } from '@holdfast/transport-tcp'
import { webSocketTransport } from '@holdfast/transport-ws'
import { resolveAhead, type TlsSettings } from '@holdfast/transport-ws/internal'
import { type ConnectAttempt, ConnectError } from '../base/errors.ts'
import { JobQueue } from '../base/job-queue.ts'
import { backoffMs } from '../base/retry.ts'
import { abortable } from '../base/waiting.ts'
import { isAddress, isLocalAddress } from './addresses.ts'
import { createChannelPort } from './channel-port.ts'
import { ClusterWatch } from './cluster-watch.ts'
import { DialOrder, type Seeker } from './dial-order.ts'
import { firstToAnswer } from './first-to-answer.ts'
import { withFreshCa } from './fresh-ca.ts'
import { freshToken, type TokenSource } from './fresh-token.ts'
import { keyOptions, type ListedMember, memberSourceOf } from './listed-members.ts'
import { forgetLocalToken, lastLocalToken, readLocalToken } from './local-tokens.ts'
import { withTokenReporting } from './token-reporting.ts'

export interface DialOptions {
  /** The name of the cluster. Default `holdfast`. */
  readonly cluster?: string
  /**
   * The access token that the nodes expect from clients. Default, on loopback only: the token published by a
   * node of the same OS user. A function is called before each connection attempt, so the token can be
   * rotated. If it fails or is slow, a failover uses its last result.
   */
  readonly token?: TokenSource
  /**
   * The cluster's custom transport. Addresses then have its form. Give a module: a function cannot run in the
   * keepalive thread, so a blocked event loop then counts as a pause. Default: WebSocket or framed TCP.
   */
  readonly transport?: TransportOption
  /** The order in which several addresses are tried: as given, or shuffled. Default `given`. */
  readonly order?: 'given' | 'random'
  /**
   * The nodes' certificate authority, if it is a private one, and this program's client certificate. `caFile`
   * is read before each connection attempt, so the CA can be rotated. While that file is missing, slow or half
   * written, its last good text counts, or else `ca`.
   *
   * With `hidesToken`, a `wss://` address gets only a proof of the access token. That is always so for a token from the
   * environment, unless `HOLDFAST_ADDRESS` names the address.
   */
  readonly tls?: TlsSettings & { readonly caFile?: string; readonly hidesToken?: boolean }
  /**
   * Retry budget for connecting, in ms: how long to retry while every node is down or full. With 0 each
   * address is tried once. A permanent error, such as a wrong token, rejects at once. Default 5,000.
   */
  readonly patienceMs?: Millis
  /**
   * With any value but 0, this program's locks stay until its lease ends, even if it is killed. Give it if other
   * processes, such as its children, rely on the locks. The value, 100 to 10,000 or `Infinity`, does not change the
   * length of the lease: `sessionTimeoutMs` does.
   *
   * By default a node on loopback frees the locks at once when it sees that this process has ended.
   */
  readonly outliveMs?: Millis
}

const RETRY_BUDGET_MS = 5_000

const OF_DIAL = optionNames('cluster token transport order patienceMs outliveMs', {
  tls: optionNames('cert key ca caFile hidesToken'),
})

/**
 * Returns a function that opens a port on the first node that answers, and rejects with `ConnectError` or the
 * signal's reason. Its next call starts at another address, because the last node has failed or refused.
 * `others` maps discovered addresses to their access tokens. `seeker` is the session that needs another node.
 */
export function createPortOpener(
  addresses: readonly string[],
  options: DialOptions = {},
  dial: Dial = withClusterWatch(dialOnce, addresses, options),
): (
  signal: AbortSignal | undefined,
  others?: ReadonlyMap<string, string>,
  onFailed?: (error: ConnectError) => void,
  isFailover?: boolean,
  seeker?: Seeker,
) => Promise<SessionPort> {
  const plain = plainOptions(options, OF_DIAL)
  const { token: source, ...fixed } = plain
  const dialing = {
    ...fixed,
    cluster: plain.cluster ?? 'holdfast',
  }
  const { patienceMs = RETRY_BUDGET_MS } = plain
  const listMembers = memberSourceOf(options)
  const given = listMembers ? [] : addresses
  if (plain.transport === undefined && given.length > 1) void resolveAhead(given)
  const order = new DialOrder(plain.order === 'random' ? shuffled(given) : given)
  const lastToken = new LastKnown<string>()
  let hasConnected = false
  return async (signal, tokens = new Map(), ...[onFailed, isFailover = false, seeker]) => {
    const retryOptions = { patienceMs, isUrgent: hasConnected || isFailover, signal, onFailed }
    const { port, at, tried } = await dialWithRetries(async () => {
      // A failover cannot wait for a function that reads a file or asks a server.
      const token =
        typeof source === 'function'
          ? await lastToken[isFailover ? 'get' : 'renew'](() => freshToken(source, signal))
          : source
      const mayChange = typeof source === 'function' && (hasConnected || isFailover)
      // More nodes may be discovered between retries.
      const members = await Promise.resolve(listMembers?.())
      const found = members?.map(({ address }) => address) ?? [...tokens.keys()]
      const tried = order.next(found, seeker?.address)
      const isUrgent = isFailover
      const round = { ...dialing, ...(members && { members }), token, mayChange, tokens, isUrgent }
      const dialed = await dial(tried, round, signal)
      return { ...dialed, tried }
    }, retryOptions)
    hasConnected = true
    order.onAnswer(tried, at)
    return withTokenReporting(port, source, lastToken)
  }
}

/**
 * Limits how many dials of this process are under way to one address. A thousand at once would slow each other
 * down until all of them fail.
 */
const DIALS_MAX = 16
const dials = new Map<string, JobQueue>()

function dialQueueOf(address: string): JobQueue {
  const queue = dials.get(address) ?? new JobQueue(DIALS_MAX)
  dials.set(address, queue)
  return queue
}

export interface Dialing extends Omit<DialOptions, 'token'> {
  readonly cluster: string
  readonly token?: string | undefined
  /** True when the next dial may have another token. */
  readonly mayChange?: boolean
  /** True during a failover, when the session has about a second to find another node. */
  readonly isUrgent?: boolean
  /** Discovered addresses and their access tokens, which are used if the program has given none. */
  readonly tokens: ReadonlyMap<string, string>
  readonly members?: readonly ListedMember[]
  readonly onReport?: (report: DialReport) => void
  /** For the link of an embedded program: the incarnation of its node. */
  readonly ofMember?: string
}

/** What a successful dial has shown. */
export interface DialReport {
  readonly address: string
  /** True for a local connection without a tunnel or a proxy. */
  readonly isDirect: boolean
  /** The addresses that had a head start, and have failed or stayed silent. */
  readonly missed: readonly string[]
}

const START =
  'start one with `holdfast up` (after npm install: `npx holdfast up`), or give the address of your cluster'

/** Advice for the caller, by what the transport has reported. */
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [/token of a client is missing|not know the token/, 'is the token right, and meant for clients?'],
  [
    /self.signed|unable to (verify|get)/,
    'name the certificate of the authority in NODE_EXTRA_CA_CERTS, or in the option `tls.ca`',
  ],
  [
    /^tls:.*(wrong version number|before secure TLS)/,
    'if the other side uses no TLS, write tcp://',
  ],
  [/^tcp:.*(connection ended|ECONNRESET|another protocol)/, 'if the node uses TLS, write tls://'],
  [/wrong version number/, 'if the other side uses no TLS, write ws://'],
  [
    /^wss:.*of another node/,
    'a balancer needs the token itself, so name its address in HOLDFAST_ADDRESS',
  ],
  [/with a peer token/, 'give a client token, with --token-file'],
  [/alert protocol version/, 'the other side must allow TLS 1.3'],
  [/^ws:.*(socket hang up|status 400)/, 'if the node uses TLS, write wss://'],
]

function adviceOn({ code, message }: TransportError, cluster: string): string {
  if (code === 'wrong-cluster') return `: the node is of another cluster than "${cluster}"`
  const advice = ADVICE.find(([sign]) => sign.test(message))?.[1]
  return advice === undefined ? '' : `: ${advice}`
}

export interface Dialed {
  readonly port: SessionPort
  /** The index of the address that answered. */
  readonly at: number
}

/** Tries each address once. Rejects with `ConnectError` or with the signal's reason. */
export type Dial = (
  addresses: readonly string[],
  dialing: Dialing,
  signal: AbortSignal | undefined,
) => Promise<Dialed>

interface RetryOptions {
  readonly patienceMs: Millis
  /** True when locks may depend on the next session, so that the first pauses must be short. */
  readonly isUrgent: boolean
  readonly signal: AbortSignal | undefined
  readonly onFailed: ((error: ConnectError) => void) | undefined
}

/** Retries the dial while a failure is transient and the retry budget lasts. */
async function dialWithRetries<Result extends Dialed>(
  dial: () => Promise<Result>,
  { patienceMs, isUrgent, signal, onFailed }: RetryOptions,
): Promise<Result> {
  const since = performance.now()
  for (let round = 0; ; round += 1) {
    const outcome = await dial().catch((error: unknown) => {
      if (ConnectError.is(error)) return error
      throw error
    })
    if (!ConnectError.is(outcome)) return outcome
    onFailed?.(outcome)
    const leftMs = since + patienceMs - performance.now()
    if (leftMs <= 0 || !outcome.attempts.some(({ mayPass }) => mayPass)) throw outcome
    const isHurried = isUrgent && performance.now() - since < HURRY_MS
    const waitMs = Math.min(leftMs, backoffMs(50, round, isHurried ? 2 : 4))
    // Only the signal ends the pause early, and the next line checks it.
    await delay(waitMs, undefined, signal && { signal }).catch(() => undefined)
    signal?.throwIfAborted()
  }
}

/** For this many ms the backoff stays short, because a long pause could outlast the session timeout. */
const HURRY_MS = 10_000

/** After this time the client tries the next address, too, in ms. */
const HEAD_START_MS = { usual: 1_000, urgent: 250 }

export const dialOnce: Dial = async (addresses, dialing, signal) => {
  if (addresses.length === 0) throw new ConnectError([finalFailure('', 'no address was given')])
  const fresh = { ...dialing, ...(dialing.tls && { tls: await withFreshCa(dialing.tls) }) }
  const outcome = await firstToAnswer(
    addresses.map((address) => ({
      dial: (over) => dialOne(address, fresh, over),
      isBusy: dialQueueOf(address).watchBacklog(),
    })),
    () => (dialing.isUrgent ? HEAD_START_MS.urgent : HEAD_START_MS.usual),
    signal,
  )
  if (!('port' in outcome)) throw new ConnectError(outcome)
  dialing.onReport?.(reportOf(addresses, outcome))
  return outcome
}

function reportOf(addresses: readonly string[], { port, at }: Dialed): DialReport {
  const isDirect = port.mayBreak === false
  return { address: addresses[at] ?? '', isDirect, missed: addresses.slice(0, at) }
}

/** Makes the dial tell node discovery what it has found. */
export function withReports(dial: Dial, onReport: (report: DialReport) => void): Dial {
  return (addresses, dialing, signal) => dial(addresses, { ...dialing, onReport }, signal)
}

/** Makes the dial refuse while two clusters answer. All connections of a program must use the one result. */
export function withClusterWatch(dial: Dial, given: readonly string[], options: DialOptions): Dial {
  const { token: source, cluster = 'holdfast', tls, transport } = plainOptions(options, OF_DIAL)
  // A store lists the members of one cluster, and their addresses do not last.
  const watch = new ClusterWatch(memberSourceOf(options) ? [] : given, async (address, signal) => {
    const token = typeof source === 'function' ? await freshToken(source, signal) : source
    const dialing = {
      cluster,
      token,
      tokens: new Map(),
      // A failover may wait for this dial, so it takes the last token, too.
      isUrgent: true,
      ...(tls && { tls: await withFreshCa(tls) }),
    }
    return await dialOne(address, { ...dialing, ...(transport && { transport }) }, signal)
  })
  return async (addresses, dialing, signal) => {
    const { port, at } = await dial(addresses, dialing, signal)
    return { port: await watch.admit(port, addresses.slice(0, at)), at }
  }
}

async function dialOne(
  address: string,
  dialing: Dialing,
  signal: AbortSignal | undefined,
): Promise<SessionPort | ConnectAttempt> {
  const { cluster, outliveMs } = dialing
  const isCustom = dialing.transport !== undefined
  const create = await creatorOf(address, dialing).catch(messageOf)
  if (typeof create === 'string') return finalFailure(address, create)
  const pair = dialing.members?.find((one) => one.address === address)?.pair
  const token = await abortable(tokenFor(address, dialing, pair?.token), signal)
  if (token === undefined) return noToken(address, isCustom)
  if (!/^[\x21-\x7e]{16,}$/.test(token)) {
    return finalFailure(
      address,
      `${address}: the token must be 16 visible ASCII characters or more`,
    )
  }
  const incarnation = dialing.ofMember ?? randomBytes(8).toString('hex')
  const isLocal = !isCustom && isLocalAddress(address)
  const name = clientName(incarnation, isLocal, outliveMs)
  let transport: Transport | undefined
  try {
    const channel = await dialQueueOf(address).run(async () => {
      transport = await create({
        identity: {
          cluster,
          node: dialing.ofMember === undefined ? name : MEMBER_PROGRAM,
          incarnation,
          role: 'client',
        },
        tokens: token === pair?.token ? {} : { client: token },
        ...(pair && keyOptions(pair)),
      })
      return await transport.dial({ address }, { ...(signal && { signal }) })
    }, signal)
    const mayBreak = !(channel.isDirect === true && isLocal)
    return {
      ...createChannelPort(channel, SHARED_FRAME_BYTES),
      unref: () => transport?.unref?.(),
      mayBreak,
      address,
      incarnation: channel.remote.incarnation,
    }
  } catch (error) {
    await transport?.close()
    if (signal?.aborted === true) throw signal.reason
    if (Object(error).code === 'refused') forgetLocalToken(address, token)
    if (TransportError.is(error)) return attemptOf(error, address, dialing)
    if (!isCustom) throw error
    // An adapter may pass on the errors of its library.
    const mayPass = !(error instanceof TypeError)
    return { address, code: 'failed', detail: `${address}: ${messageOf(error)}`, mayPass }
  }
}

async function tokenFor(
  address: string,
  { token, tokens, transport, isUrgent }: Dialing,
  ofPair: string | undefined,
): Promise<string | undefined> {
  const localToken = isUrgent ? lastLocalToken : readLocalToken
  const known = token?.trim() ?? ofPair ?? tokens.get(address)
  return known ?? (await localToken(address, transport !== undefined))
}

type Create = (options: SocketTransportOptions) => Transport | Promise<Transport>

/** Rejects if no attempt can succeed. */
async function creatorOf(address: string, { cluster, tls, transport }: Dialing): Promise<Create> {
  if (!isNodeName(cluster))
    throw new TypeError('the name of a cluster has 1 to 64 characters of a-z A-Z 0-9 . _ -')
  if (transport !== undefined) return customTransport.bind(null, await loadTransport(transport))
  if (!isAddress(address)) throw new TypeError(`${address}: ${formOf(address)}`)
  const create = /^ws/i.test(address) ? webSocketTransport : tcpTransport
  return (options) => create({ ...(tls && { tls, hidesToken: tls.hidesToken }), ...options })
}

/** A node frees the locks early only if this name lets it see that the process has ended. */
function clientName(incarnation: string, isLocal: boolean, outliveMs: Millis = 0): string {
  return (isLocal && outliveMs === 0 ? ownProcessName() : undefined) ?? `client-${incarnation}`
}

function attemptOf(error: TransportError, address: string, dialing: Dialing): ConnectAttempt {
  const { cluster, token, tokens, mayChange = false } = dialing
  // A killed node leaves its old token behind, until the next node writes a new one.
  const mayBeOldToken = (token === undefined || mayChange) && error.code === 'refused'
  // A discovered address is only a guess, and must not end the retries for the configured ones.
  const isGuess = tokens.has(address) || dialing.members !== undefined
  const isGone = token === undefined && !isGuess && error.message.includes('ECONNREFUSED')
  return {
    address,
    code: error.code,
    detail: error.message + (isGone ? `: ${START}` : adviceOn(error, cluster)),
    mayPass: mayBeOldToken || isGuess || mayPass(error),
  }
}

/**
 * The failures that waiting cannot cure. Any other one may pass: a firewall gives EPERM or EACCES for a service
 * without backends, and a certificate is not yet valid until the clock is set.
 */
const FINAL_ERRORS: readonly RegExp[] = [
  /^(CERT_(?!NOT_YET_VALID)|UNABLE_TO_|INVALID_(CA|PURPOSE)|PATH_LENGTH|\w*SELF_SIGNED)/,
  /^ERR_(TLS_CERT_ALTNAME|OSSL_|INVALID_)/,
  /wrong version number|packet length too long|unsupported protocol|no protocols available/,
  /alert (protocol version|handshake failure|unknown ca|(bad )?certificate)/,
  /^(EACCES|ENOTDIR|ENOTSOCK) unix:/,
]

function mayPass({ code, cause, message }: TransportError): boolean {
  if (code !== 'unreachable') return code === 'handshake-timeout'
  const failure = `${Object(cause).code} ${message}`
  return !FINAL_ERRORS.some((sign) => sign.test(failure))
}

function formOf(address: string): string {
  if (address.startsWith('unix:'))
    return 'an address looks like unix:/run/holdfast.sock, with a path of at most 103 bytes'
  const isForeign = /^(?!wss?:|tcp:|tls:)\w+:\/\//.test(address)
  return `an address looks like ws://127.0.0.1:7400${isForeign ? ', unless you give its transport' : ''}`
}

function noToken(address: string, isCustom: boolean): ConnectAttempt {
  if (isCustom) {
    const detail = `${address}: no node of this user runs there on this machine: give its token`
    return { address, code: 'failed', detail, mayPass: true }
  }
  const here = `no node of this user runs there: ${START}. For the node of another user, give its token (the command has --token-file): it is in the file client-token of its data folder`
  const detail = `${address}: ${isLocalAddress(address) ? here : 'a node on another machine wants a token'}`
  return { address, code: 'failed', detail, mayPass: isLocalAddress(address) }
}

function finalFailure(address: string, detail: string): ConnectAttempt {
  return { address, code: 'failed', detail, mayPass: false }
}

export function shuffled<Item>(items: readonly Item[]): readonly Item[] {
  return items
    .map((item) => ({ item, key: randomInt(2 ** 32) }))
    .sort((a, b) => a.key - b.key)
    .map(({ item }) => item)
}
