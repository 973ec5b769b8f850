import { createSecureContext } from 'node:tls'
import {
  type Channel,
  type DialTarget,
  type Opening,
  type PeerIdentity,
  type Transport,
  TransportError,
  type TransportLimits,
  transportLimits,
} from '@holdfast/transport'
import type { WebSocket } from 'ws'
import { admissionLimits } from './admission.ts'
import { isLoopback } from './loopback.ts'
import { checkTokens, type TlsSettings, type WebSocketTransportOptions } from './options.ts'
import { pemOf } from './pem.ts'
import { openChannel } from './ws-dialer.ts'
import { Listener } from './ws-listener.ts'

/** A transport whose certificates can be replaced while it runs. */
export interface RenewableTransport extends Transport {
  /**
   * Uses these certificates for new connections. Open ones stay. Throws, and changes nothing, when the key does not
   * fit, or when other parts are given than at the start.
   */
  renewTls(tls: TlsSettings): void
}

/**
 * A transport over WebSockets. Peers and clients use one port, and the subprotocol and the token tell them
 * apart. The token proves the role in `channel.remote`.
 */
export function webSocketTransport(options: WebSocketTransportOptions): RenewableTransport {
  checkTokens(options.tokens)
  return new WebSocketTransport(options)
}

class WebSocketTransport implements RenewableTransport {
  readonly local: PeerIdentity
  readonly limits: TransportLimits
  #options: WebSocketTransportOptions
  /** The open WebSockets, each with the function that closes it. */
  readonly #webSockets = new Map<WebSocket, () => void>()
  readonly #openings = new Set<Opening<Channel>>()
  #listener: Listener | undefined
  #accept: ((channel: Channel) => void) | undefined
  #closed: Promise<void> | undefined

  constructor(options: WebSocketTransportOptions) {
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

  onChannel(accept: (channel: Channel) => void): void {
    this.#accept = accept
  }

  async listen(options: { readonly signal?: AbortSignal } = {}): Promise<string> {
    options.signal?.throwIfAborted()
    const refusal = this.#listenRefusal()
    if (refusal !== undefined) throw refusal
    this.#listener = new Listener({
      options: this.#options,
      limits: this.limits,
      admission: admissionLimits(this.#options.admission),
      onWebSocket: (webSocket) => this.#track(webSocket),
      onChannel: (webSocket, channel) => {
        this.#hold(webSocket, channel)
        if (this.#accept === undefined) channel.close('nobody takes channels here')
        else this.#accept(channel)
      },
    })
    return this.#listener.start(options.signal)
  }

  #listenRefusal(): TransportError | undefined {
    const { listen, tls, sharedKey, tokens, allowInsecure } = this.#options
    const at = listen === undefined ? 'ws:' : `${listen.host}:${listen.port}`
    const failed = (detail: string): TransportError =>
      new TransportError('listen-failed', at, detail)
    if (this.#closed !== undefined) {
      return new TransportError('closed', at, 'the transport is closed')
    }
    if (this.#listener !== undefined) return failed('it listens already')
    if (this.local.role === 'client') return failed('a client does not listen')
    if (listen === undefined) return failed('no host and port to listen on were given')
    if (tokens.peer === undefined) return failed('a token for peers is needed, on loopback as well')
    if (tls !== undefined && (tls.cert === undefined || tls.key === undefined)) {
      return failed('tls needs a certificate and its key to listen')
    }
    if ((tls ?? sharedKey) === undefined && !isLoopback(listen.host) && allowInsecure !== true) {
      return failed('TLS is needed to be reached from other machines: give tls, or allowInsecure')
    }
    return undefined
  }

  async dial(
    target: DialTarget,
    options: { readonly signal?: AbortSignal } = {},
  ): Promise<Channel> {
    options.signal?.throwIfAborted()
    if (this.#closed !== undefined) {
      throw new TransportError('closed', target.address, 'the transport is closed')
    }
    const opening = openChannel(
      {
        options: this.#options,
        limits: this.limits,
        onWebSocket: (webSocket) => this.#track(webSocket),
        onChannel: (webSocket, channel) => this.#hold(webSocket, channel),
      },
      target,
      options.signal,
    )
    this.#openings.add(opening)
    try {
      return await opening.promise
    } finally {
      this.#openings.delete(opening)
    }
  }

  #track(webSocket: WebSocket): void {
    this.#webSockets.set(webSocket, () => webSocket.terminate())
    // An error without a listener would end the process. A dial or a channel reports its own.
    webSocket.on('error', () => undefined)
    webSocket.once('close', () => this.#webSockets.delete(webSocket))
  }

  #hold(webSocket: WebSocket, channel: Channel): void {
    this.#webSockets.set(webSocket, () => channel.close('the transport is closed'))
  }

  close(): Promise<void> {
    this.#closed ??= this.#closeAll()
    return this.#closed
  }

  async #closeAll(): Promise<void> {
    for (const opening of this.#openings) {
      opening.fail(new TransportError('closed', 'ws:', 'the transport is closed'))
    }
    const ends = [...this.#webSockets].map(([webSocket, end]) => {
      const ended = new Promise<void>((resolve) => void webSocket.once('close', () => resolve()))
      end()
      return ended
    })
    await Promise.all([...ends, this.#listener?.close()])
  }
}
