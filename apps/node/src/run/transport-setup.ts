/**
 * Sets up the transport through which peers and clients reach an incarnation, and publishes the client token.
 */
import type { HostRegister } from '@holdfast/store/register'
import {
  type PeerIdentity,
  type Transport,
  TransportError,
  type TransportOption,
} from '@holdfast/transport'
import type { RenewableTransport } from '@holdfast/transport/internal'
import {
  customTransport,
  loadTransport,
  socketTransport,
} from '@holdfast/transport/internal/sockets'
import type { SocketTransportOptions } from '@holdfast/transport/socket-options'
import { tcpProtocol } from '@holdfast/transport-tcp/internal'
import { loopbackPort, publishLoopbackToken } from '@holdfast/transport-ws/internal'
import { webSocketProtocol } from '@holdfast/transport-ws/internal/protocol'
import { randomToken } from '../host/client-token.ts'
import { publishLocalNode } from '../host/local-nodes.ts'
import type { Tally } from '../http/tally.ts'
import { messageOf, NodeError } from '../options/errors.ts'
import type { NodeOptions, NodeTls } from '../options/options.ts'
import type { Access } from '../rights/access.ts'

export type IncarnationOptions = NodeOptions & {
  readonly clientToken: string
  /** True in the worker thread of an embedded node. */
  readonly isThreaded?: boolean
  readonly tally?: Tally
  readonly register?: HostRegister | undefined
  readonly access?: Access | undefined
}

/**
 * Creates the transport from the configured address and credentials. If no peer has a WebSocket address, the
 * node advertises a plain one too.
 */
export function defaultTransport(options: IncarnationOptions, identity: PeerIdentity): Transport {
  const { peers = [] } = options
  const isPlain = peers.length > 0 && !peers.some(({ address }) => /^ws/i.test(address))
  return bothProtocols(transportOptions(options, identity), isPlain)
}

/** Rejects with `NodeError`: `bad-options`, `listen-failed`. */
export async function givenTransport(
  given: TransportOption,
  options: IncarnationOptions,
  identity: PeerIdentity,
): Promise<Transport> {
  const { tokens, ...others } = transportOptions(options, identity)
  const { peer: _random, ...withoutPeer } = tokens
  try {
    return await customTransport(await loadTransport(given), {
      ...others,
      tokens: options.peerToken === undefined ? withoutPeer : tokens,
      peerKeys: options.register?.peerKeys,
    })
  } catch (cause) {
    const code = TransportError.is(cause) ? 'listen-failed' : 'bad-options'
    throw new NodeError(messageOf(cause), { code, cause })
  }
}

/** Serves WebSocket and framed TCP on one port. `isPlain` selects the scheme of the reported address. */
export function bothProtocols(
  options: SocketTransportOptions,
  isPlain = false,
  secure?: RenewableTransport,
): RenewableTransport {
  return socketTransport(
    options,
    isPlain ? [tcpProtocol, webSocketProtocol] : [webSocketProtocol, tcpProtocol],
    secure,
  )
}

export function transportOptions(
  options: IncarnationOptions,
  identity: PeerIdentity,
): SocketTransportOptions {
  const { host = '127.0.0.1', port = 7400 } = options.listen ?? {}
  const { peerToken, clientToken, tls, advertise, access, onEvent } = options
  return {
    identity,
    listen: { host, port },
    socketPath: options.socketPath,
    // Without a peer token, use a random one, so that nobody can connect as a peer.
    tokens: {
      peer: peerToken ?? randomToken(),
      client: clientToken,
      sparePeer: options.sparePeerToken,
      spareClient: options.spareClientToken,
      namedClients: access && (() => access.users.tokenNames),
    },
    ...(tls === undefined ? {} : { tls }),
    ...(advertise === undefined ? {} : { advertise }),
    onRefusal: ({ from, reason }) =>
      onEvent?.({ kind: 'client-turned-away', client: from, reason }),
  }
}

/** Resolves with the address. Rejects with `NodeError`: `listen-failed`. */
export async function listen(transport: Transport): Promise<string> {
  try {
    return await transport.listen()
  } catch (cause) {
    if (!TransportError.is(cause)) throw cause
    throw new NodeError(cause.message, { code: 'listen-failed', cause })
  }
}

/** Throws `NodeError`: `bad-options`. */
export function renewTls(transport: Transport | RenewableTransport, tls: NodeTls): void {
  try {
    if (!('renewTls' in transport)) throw new TypeError('the transport cannot renew certificates')
    transport.renewTls(tls)
  } catch (cause) {
    throw new NodeError(`tls: ${messageOf(cause)}`, { code: 'bad-options', cause })
  }
}

/** Lets programs of the same user on this machine find the node and its client token. */
export async function publishToken(
  options: IncarnationOptions,
  address: string,
  incarnation: string,
): Promise<() => Promise<void>> {
  const { transport, socketPath, advertise = address, clientToken, onEvent } = options
  const withdrawals: (() => Promise<void>)[] = []
  for (const endpoint of transport === undefined
    ? [loopbackPort(address), socketPath]
    : [advertise]) {
    try {
      if (endpoint !== undefined)
        withdrawals.push(await publishLoopbackToken(endpoint, clientToken))
    } catch (error) {
      // Not fatal: clients can still be given the token as an option.
      onEvent?.({ kind: 'token-not-published', reason: messageOf(error) })
    }
  }
  const withdrawNode = transport ? undefined : await publishLocalNode(options, address, incarnation)
  if (withdrawNode !== undefined) withdrawals.push(withdrawNode)
  return async () => void (await Promise.all(withdrawals.map((withdraw) => withdraw())))
}
