import type { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import { createSecureContext } from 'node:tls'
import { messageOf } from '@holdfast/primitives/internal'
import { createOpening, type Opening } from '../adapter/opening.ts'
import { TransportError } from '../errors.ts'
import { transportLimits } from '../limits.ts'
import type { Channel, DialTarget, PeerIdentity, TransportLimits } from '../transport.ts'
import { Listener } from './listener.ts'
import { isLoopback } from './loopback.ts'
import {
  checkTokens,
  type RenewableTransport,
  type SocketTransportOptions,
  type TlsSettings,
} from './options.ts'
import type { Dial, Side, SocketProtocol } from './protocol.ts'
import { pemOf, tlsKeysOf } from './tls.ts'

type Protocols = readonly [SocketProtocol, ...SocketProtocol[]]

/**
 * A transport that dials and serves each of these protocols. Peers and clients use one port, and the token proves the
 * role in `channel.remote`. `listen` resolves with an address of the first protocol.
 *
 * `secure` is another socket transport, which already listens with TLS. It gets the TLS connections that arrive here.
 */
export function socketTransport(
  options: SocketTransportOptions,
  protocols: Protocols,
  secure?: RenewableTransport,
): RenewableTransport {
  checkTokens(options.tokens)
  return new SocketTransport(options, protocols, secure)
}

class SocketTransport implements RenewableTransport {
  readonly local: PeerIdentity
  readonly limits: TransportLimits
  readonly #protocols: Protocols
  readonly #secure: Listener | undefined
  #options: SocketTransportOptions
  /** The open connections, each with the function that closes it. */
  readonly #connections = new Map<EventEmitter, () => void>()
  readonly #sockets = new WeakMap<EventEmitter, Socket>()
  readonly #openings = new Set<Opening<Channel>>()
  #listener: Listener | undefined
  #started: Promise<unknown> | undefined
  #accept: ((channel: Channel) => void) | undefined
  #closed: Promise<void> | undefined

  constructor(options: SocketTransportOptions, protocols: Protocols, secure?: RenewableTransport) {
    this.#secure = secure instanceof SocketTransport ? secure.#listener : undefined
    this.#protocols = protocols
    this.local = options.identity
    this.limits = transportLimits(options.limits)
    this.#options = options
  }

  renewTls(tls: TlsSettings): void {
    const partsOf = ({ cert, key, ca }: TlsSettings = {}): string =>
      String([cert, key, ca].map((part) => part !== undefined && part.length > 0))
    if (partsOf(tls) !== partsOf(this.#options.tls)) {
      throw new TypeError('a certificate, key or authority is empty, missing or new')
    }
    createSecureContext(pemOf(tls))
    this.#listener?.renewTls(tls)
    this.#options = { ...this.#options, tls }
  }

  async checkListener(): Promise<void> {
    await this.#listener?.check()
  }

  unref(): void {
    this.#listener?.unref()
    for (const connection of this.#connections.keys()) this.#sockets.get(connection)?.unref()
  }

  onChannel(accept: (channel: Channel) => void): void {
    this.#accept = accept
  }

  async listen(options: { readonly signal?: AbortSignal } = {}): Promise<string> {
    options.signal?.throwIfAborted()
    const refusal = this.#listenRefusal()
    if (refusal !== undefined) throw refusal
    const side = this.#side((channel) => {
      if (this.#accept === undefined) channel.close('nobody takes channels here')
      else this.#accept(channel)
    })
    this.#listener = new Listener(side, this.#protocols, this.#secure)
    const starting = this.#listener.start(options.signal)
    this.#started = starting.catch(() => undefined)
    return await starting
  }

  #listenRefusal(): TransportError | undefined {
    const { listen, socketPath, peerKeys, tokens } = this.#options
    const at =
      listen === undefined ? (socketPath ?? this.local.node) : `${listen.host}:${listen.port}`
    const failed = (detail: string): TransportError =>
      new TransportError('listen-failed', at, detail)
    if (this.#closed !== undefined) {
      return new TransportError('closed', at, 'the transport is closed')
    }
    if (this.#listener !== undefined) return failed('it listens already')
    if (this.local.role === 'client') return failed('a client does not listen')
    if ((listen ?? socketPath) === undefined)
      return failed('no host and port to listen on were given')
    if ((tokens.peer ?? peerKeys) === undefined)
      return failed('a token for peers is needed, on loopback as well')
    const problem = tlsProblem(this.#options)
    return problem === undefined ? undefined : failed(problem)
  }

  async dial(
    target: DialTarget,
    options: { readonly signal?: AbortSignal } = {},
  ): Promise<Channel> {
    options.signal?.throwIfAborted()
    if (this.#closed !== undefined) {
      throw new TransportError('closed', target.address, 'the transport is closed')
    }
    const { address } = target
    const protocol = this.#protocolFor(address)
    const abandoned = new AbortController()
    const opening = createOpening<Channel>({
      address,
      handshakeMs: this.limits.handshakeMs,
      signal: options.signal,
      abandon: () => abandoned.abort(),
    })
    this.#openings.add(opening)
    const attempt = { target, fail: opening.fail, abandoned: abandoned.signal }
    this.#dialWith(protocol, { ...this.#side(opening.open), ...attempt }).catch(
      (cause: unknown) => {
        // Callers in JavaScript may give any value as a certificate.
        const detail = messageOf(cause)
        opening.fail(
          TransportError.is(cause)
            ? cause
            : new TransportError('refused', address, detail, { cause }),
        )
      },
    )
    try {
      return await opening.promise
    } catch (error) {
      const cause = this.#options.peerKeys?.explain(messageOf(error))
      throw cause === undefined ? error : new TransportError('unreachable', address, cause)
    } finally {
      this.#openings.delete(opening)
    }
  }

  async #dialWith(
    protocol: SocketProtocol,
    dial: Omit<Dial, 'pair' | 'token' | 'publicKey'>,
  ): Promise<void> {
    const { options, target } = dial
    const given = options.tokens[this.local.role]
    const keys = given === undefined ? options.peerKeys : tlsKeysOf(options)
    const pair = keys && (await keys.forDial(target))
    if (dial.abandoned.aborted) return
    await protocol.dial({
      ...dial,
      pair,
      token: given ?? pair?.token,
      publicKey: given === undefined ? pair?.publicKey : undefined,
    })
  }

  /** Throws `TransportError` for an address that is not dialed at all. */
  #protocolFor(address: string): SocketProtocol {
    const url = URL.parse(address)
    const scheme = url?.protocol.slice(0, -1) ?? ''
    const protocol = this.#protocols.find(({ schemes }) => Object.values(schemes).includes(scheme))
    if (url === null || protocol?.isAddress(url) !== true) {
      const forms = (protocol === undefined ? this.#protocols : [protocol]).map((one) => one.forms)
      throw new TransportError(
        'unreachable',
        address,
        `an address has the form ${forms.join(', or ')}`,
      )
    }
    const { readable, encrypted } = protocol.schemes
    if (scheme === readable && !isLoopback(url.hostname) && this.#options.allowInsecure !== true) {
      const detail = `the token would travel readable: use ${encrypted}://, or set allowInsecure`
      throw new TransportError('refused', address, detail)
    }
    return protocol
  }

  #side(onChannel: (channel: Channel) => unknown): Side {
    return {
      options: this.#options,
      limits: this.limits,
      track: (connection, end) => {
        this.#connections.set(connection, end)
        // An error without a listener would end the process. A dial or a channel reports its own.
        connection.on('error', () => undefined)
        connection.once('close', () => this.#connections.delete(connection))
      },
      open: (connection, channel, socket) => {
        this.#sockets.set(connection, socket)
        this.#connections.set(connection, () => channel.close('the transport is closed'))
        onChannel(channel)
      },
    }
  }

  close(): Promise<void> {
    this.#closed ??= this.#closeAll()
    return this.#closed
  }

  async #closeAll(): Promise<void> {
    for (const opening of this.#openings) {
      opening.fail(new TransportError('closed', this.local.node, 'the transport is closed'))
    }
    const ends = [...this.#connections].map(([connection, end]) => {
      const ended = new Promise<void>((resolve) => void connection.once('close', () => resolve()))
      end()
      return ended
    })
    // A listener that is still starting would stay open.
    await Promise.all([...ends, this.#started?.then(() => this.#listener?.close())])
  }
}

function tlsProblem(options: SocketTransportOptions): string | undefined {
  const { listen, tls, sharedKey, peerKeys, allowInsecure } = options
  if (listen === undefined) return undefined
  if (tls !== undefined && (tls.cert === undefined || tls.key === undefined))
    return 'tls needs a certificate and its key to listen'
  if (
    (tls ?? sharedKey ?? peerKeys) === undefined &&
    !isLoopback(listen.host) &&
    allowInsecure !== true
  )
    return 'TLS is needed to be reached from other machines: give tls, or allowInsecure'
  return undefined
}
