/** Setup specific to store-backed membership: the default name, the register and the transport. */
import { StoreSetupError } from '@holdfast/store'
import { defaultName, isWildcard, reachableHost } from '@holdfast/store/internal/own-place'
import { type HostRegister, openRegister } from '@holdfast/store/register'
import type { Channel, PeerIdentity } from '@holdfast/transport'
import type { RenewableTransport } from '@holdfast/transport/internal'
import { isLoopback } from '@holdfast/transport/socket-options'
import { NodeError } from '../options/errors.ts'
import type { NodeOptions, StoreNodeOptions } from '../options/options.ts'
import { bothProtocols, type IncarnationOptions, transportOptions } from './transport-setup.ts'

const PORT_DEFAULT = 7400

export function withName(options: NodeOptions | StoreNodeOptions): NodeOptions {
  const isNameless = options?.store !== undefined && options.name === undefined
  return isNameless ? { ...options, name: defaultName() } : (options as NodeOptions)
}

/** Rejects with `NodeError`: `store-unusable`. */
export async function registerOf({
  store,
  cluster = 'holdfast',
  onEvent,
}: NodeOptions): Promise<HostRegister | undefined> {
  if (store === undefined) return undefined
  const onPlace = (location: string): void => onEvent?.({ kind: 'store-found', store: location })
  try {
    return await openRegister(store, cluster, { startsWithoutClients: true, onPlace })
  } catch (cause) {
    if (!StoreSetupError.is(cause)) throw cause
    throw new NodeError(cause.message, { code: 'store-unusable', cause })
  }
}

/**
 * The WebSocket transport of a node whose peers authenticate by their public keys in the store. Beyond
 * loopback and without user-supplied certificates, their TLS also rests on these keys. Clients have none,
 * so they connect over loopback.
 */
export class StoreTransport implements RenewableTransport {
  /** The address that other nodes dial. */
  peerAddress = ''
  readonly local: PeerIdentity
  readonly #options: IncarnationOptions
  readonly #register: HostRegister
  #ofPeers: RenewableTransport
  #ofClients: RenewableTransport | undefined
  #accept: (channel: Channel) => void = () => undefined

  constructor(options: IncarnationOptions, register: HostRegister, identity: PeerIdentity) {
    this.local = identity
    this.#options = options
    this.#register = register
    this.#ofPeers = this.#create('127.0.0.1', 0)
  }

  get limits(): RenewableTransport['limits'] {
    return this.#ofPeers.limits
  }

  readonly dial: RenewableTransport['dial'] = (target, options) =>
    this.#ofPeers.dial(target, options)
  readonly renewTls: RenewableTransport['renewTls'] = (tls) => this.#ofPeers.renewTls(tls)

  async checkListener(): Promise<void> {
    await this.#ofPeers.checkListener()
    await this.#ofClients?.checkListener()
  }

  unref(): void {
    this.#ofPeers.unref?.()
    this.#ofClients?.unref?.()
  }

  onChannel(accept: (channel: Channel) => void): void {
    this.#accept = accept
  }

  /** Resolves with the address for clients. */
  async listen(): Promise<string> {
    const { store, listen: { host: given, port } = {} } = this.#options
    const host = store === undefined ? '127.0.0.1' : await reachableHost(store, given)
    if (port !== undefined) return await this.#listenAt(host, port)
    return await this.#listenAt(host, PORT_DEFAULT).catch(() => this.#listenAt(host, 0))
  }

  async #listenAt(host: string, port: number): Promise<string> {
    const { tls, advertise, listen: { host: given = '' } = {} } = this.#options
    try {
      this.#ofPeers = this.#create(tls !== undefined && isWildcard(given) ? given : host, port)
      const listened = await this.#ofPeers.listen()
      const bound = Number(listened.slice(listened.lastIndexOf(':') + 1))
      const url = `${new URL(listened).protocol}//${host.includes(':') ? `[${host}]` : host}:${bound}`
      this.peerAddress = advertise ?? url
      if (advertise === undefined && isLoopback(host)) this.#register.noteLoopback()
      if (tls !== undefined || isLoopback(host)) return this.peerAddress
      // A service mesh may deliver the connections of peers to loopback.
      this.#ofClients = this.#create('127.0.0.1', bound, this.#ofPeers)
      return await this.#ofClients.listen()
    } catch (error) {
      await this.close()
      throw error
    }
  }

  #create(host: string, port: number, secure?: RenewableTransport): RenewableTransport {
    const { peerToken } = this.#options
    const { advertise: _, tokens, ...rest } = transportOptions(this.#options, this.local)
    const { peer: _random, ...others } = tokens
    const options = {
      ...rest,
      listen: { host, port },
      tokens: peerToken === undefined ? others : tokens,
      peerKeys: this.#register.peerKeys,
    }
    const transport = bothProtocols(options, false, secure)
    transport.onChannel((channel) => this.#accept(channel))
    return transport
  }

  async close(): Promise<void> {
    await Promise.all([this.#ofPeers.close(), this.#ofClients?.close()])
  }
}
