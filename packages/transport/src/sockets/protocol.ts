/** What an adapter adds to `socketTransport`: its handshake and its framing. */
import type { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import type { Channel, DialTarget, TransportLimits } from '../transport.ts'
import type { Door } from './acceptor.ts'
import type { PairCredentials, SocketTransportOptions } from './options.ts'

/** One way to carry frames over a socket. Several protocols can share a port. */
export interface SocketProtocol {
  /** Its URL schemes, such as `ws`. `readable` is the plaintext one, and `local` is for Unix sockets. */
  readonly schemes: {
    readonly readable: string
    readonly encrypted: string
    readonly local?: string
  }
  /** The forms of its addresses, for errors. */
  readonly forms: string
  /** The first byte that its dialers send. A protocol without one gets the connections that no other one takes. */
  readonly firstByte?: number
  /** False for an address of its schemes that it cannot dial. */
  isAddress(url: URL): boolean
  /** Performs the dial, and settles it with `open` or `fail`. An exception fails it. */
  dial(dial: Dial): void | Promise<void>
  /** Returns the function that takes each new connection. */
  serve(acceptor: Door, side: Side): (socket: Socket) => void
}

/** What a protocol has from its transport, on both sides of a connection. */
export interface Side {
  readonly options: SocketTransportOptions
  readonly limits: TransportLimits
  /** Lets the transport end a connection, and wait for its event `close`. */
  track(connection: EventEmitter, end: () => void): void
  /** Hands over the channel of a tracked connection. */
  open(connection: EventEmitter, channel: Channel, socket: Socket): void
}

/** One attempt to open a channel. */
export interface Dial extends Side {
  readonly target: DialTarget
  /** From `peerKeys`. */
  readonly pair: PairCredentials | undefined
  readonly token: string | undefined
  /** The key from which `token` is derived. */
  readonly publicKey: string | undefined
  /** Ends the attempt, unless it is decided. */
  fail(error: unknown): void
  /** Aborts when the attempt has failed. */
  readonly abandoned: AbortSignal
}
