/**
 * An adapter over TCP that knows only the contract of release 320cae5: no `pause`, and `Mailbox.drain`.
 * Do not bring it up to date. It shows that such an adapter works unchanged.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import {
  answerHello,
  type Channel,
  createMailbox,
  createOpening,
  type DialTarget,
  HELLO_BYTES_MAX,
  helloFrame,
  type PeerIdentity,
  readAnswer,
  type Transport,
  TransportError,
  type TransportLimits,
  transportLimits,
} from '@holdfast/transport'

export interface TcpOptions {
  readonly identity: PeerIdentity
  readonly port?: number
  readonly limits?: Partial<TransportLimits> | undefined
}

/** A socket that carries frames, each after its length in four bytes. */
interface Wire {
  readonly socket: Socket
  frameBytesMax: number
  onFrame(frame: Uint8Array): void
}

export function tcpTransport(options: TcpOptions): Transport {
  return new TcpTransport(options)
}

class TcpTransport implements Transport {
  readonly local: PeerIdentity
  readonly limits: TransportLimits
  readonly #port: number
  readonly #sockets = new Set<Socket>()
  readonly #server = createServer((socket) => this.#greet(socket))
  #accept: (channel: Channel) => void = (channel) => channel.close()
  #isClosed = false
  #closed: Promise<void> | undefined

  constructor({ identity, port = 0, limits }: TcpOptions) {
    this.local = identity
    this.limits = transportLimits(limits)
    this.#port = port
  }

  onChannel(accept: (channel: Channel) => void): void {
    this.#accept = accept
  }

  async listen({ signal }: { readonly signal?: AbortSignal } = {}): Promise<string> {
    signal?.throwIfAborted()
    if (this.#isClosed) throw new TransportError('closed', 'tcp:', 'the transport is closed')
    if (this.local.role === 'client') throw new TransportError('listen-failed', 'tcp:', 'a client')
    await once(this.#server.listen(this.#port, '127.0.0.1'), 'listening').catch((cause) => {
      throw new TransportError('listen-failed', 'tcp:', cause.message, { cause })
    })
    return `tcp://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  async dial(
    target: DialTarget,
    options: { readonly signal?: AbortSignal } = {},
  ): Promise<Channel> {
    const { address } = target
    const { signal } = options
    signal?.throwIfAborted()
    if (this.#isClosed) throw new TransportError('closed', address, 'the transport is closed')
    const [, port] = /^tcp:\/\/127\.0\.0\.1:(\d+)$/.exec(address) ?? []
    if (port === undefined) throw new TransportError('unreachable', address, 'no address of TCP')
    const socket = connect(Number(port), '127.0.0.1')
    const { handshakeMs } = this.limits
    const abandon = (): void => void socket.destroy()
    const opening = createOpening<Channel>({ address, handshakeMs, signal, abandon })
    const wire = this.#wire(socket, (frame) => {
      const read = readAnswer(frame, this.local, target.node)
      if (!read.ok) opening.fail(new TransportError(read.code, address, 'the peer has refused'))
      else if (!opening.open(channelOf(wire, read.remote, true, this.limits))) abandon()
    })
    socket.on('close', () => {
      opening.fail(
        new TransportError(this.#isClosed ? 'closed' : 'unreachable', address, 'no answer'),
      )
    })
    write(socket, helloFrame(this.local, target.node))
    return opening.promise
  }

  close(): Promise<void> {
    this.#isClosed = true
    this.#closed ??= (async () => {
      const ends = [...this.#sockets].map(
        (socket) => new Promise((resolve) => socket.destroy().once('close', resolve)),
      )
      await Promise.all([...ends, new Promise((resolve) => this.#server.close(resolve))])
    })()
    return this.#closed
  }

  #greet(socket: Socket): void {
    socket.setTimeout(this.limits.handshakeMs, () => socket.destroy())
    const wire = this.#wire(socket, (frame) => {
      const answer = answerHello(frame, this.local)
      wire.onFrame = () => undefined
      write(socket, answer.reply)
      if (!answer.ok) return void socket.end()
      socket.setTimeout(0)
      this.#accept(channelOf(wire, answer.remote, false, this.limits))
    })
  }

  #wire(socket: Socket, onFrame: Wire['onFrame']): Wire {
    const wire: Wire = { socket, frameBytesMax: HELLO_BYTES_MAX, onFrame }
    let rest = Buffer.alloc(0)
    this.#sockets.add(socket.setNoDelay())
    socket.on('error', () => undefined).on('close', () => this.#sockets.delete(socket))
    socket.on('data', (bytes: Buffer) => {
      rest = Buffer.concat([rest, bytes])
      while (rest.length >= 4 && !socket.destroyed) {
        const end = 4 + rest.readUInt32BE(0)
        if (end - 4 > wire.frameBytesMax) socket.destroy()
        if (end > rest.length || socket.destroyed) return
        const frame = new Uint8Array(rest.subarray(4, end))
        rest = rest.subarray(end)
        wire.onFrame(frame)
      }
    })
    return wire
  }
}

function write(socket: Socket, frame: Uint8Array, onWritten?: () => void): void {
  const length = Buffer.alloc(4)
  length.writeUInt32BE(frame.length)
  socket.write(Buffer.concat([length, frame]), onWritten)
}

function channelOf(
  wire: Wire,
  remote: PeerIdentity,
  dialed: boolean,
  { frameBytesMax, queuedBytesMax }: TransportLimits,
): Channel {
  const { socket } = wire
  const mailbox = createMailbox(queuedBytesMax)
  let queued = 0
  let isFull = false
  let reason = 'the connection has ended'
  wire.frameBytesMax = frameBytesMax
  wire.onFrame = (frame) => void (mailbox.frame(frame) || socket.destroy())
  socket.on('close', () => mailbox.close(reason))
  return {
    remote,
    dialed,
    receive: (events) => mailbox.receive(events),
    send(frame) {
      const fits = frame.length > 0 && frame.length <= frameBytesMax
      if (!fits || !socket.writable || queued > 2 * queuedBytesMax) return 'refused'
      queued += frame.length
      write(socket, frame, () => {
        queued -= frame.length
        if (!isFull || queued > queuedBytesMax) return
        isFull = false
        mailbox.drain()
      })
      isFull ||= queued > queuedBytesMax
      return isFull ? 'full' : 'sent'
    },
    close(why = 'closed by this side') {
      reason = why
      socket.destroy()
    },
  }
}
