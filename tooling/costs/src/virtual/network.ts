/** TCP on loopback, in memory. What is written in one instant arrives as one chunk. */
import { EventEmitter } from 'node:events'
import { Duplex } from 'node:stream'
import { type Context, currentContext, now, schedule } from './event-loop.ts'

const LATENCY_MS = 1
const HOST = '127.0.0.1'

interface Endpoint {
  readonly port: number
  readonly onread?: { callback(count: number, bytes: Uint8Array): unknown }
}

/** One dial, and all that the dialer has written. */
export interface Connection {
  readonly process: string | undefined
  readonly written: Buffer[]
  isOpen: boolean
}

/** All dials of the current scenario, including the refused ones. */
export const connections: Connection[] = []
const servers = new Map<number, Server>()

export function resetNetwork(): void {
  connections.length = 0
  servers.clear()
}

class Socket extends Duplex {
  readonly localAddress = HOST
  readonly remoteAddress = HOST
  readonly localPort: number
  readonly remotePort: number
  readonly context: Context
  other: Socket | undefined
  onread: Endpoint['onread']
  written: Buffer[] | undefined
  #batch = { at: -1, chunks: [] as Buffer[] }

  constructor(localPort: number, remotePort: number, server?: Server) {
    super({ allowHalfOpen: server !== undefined })
    this.localPort = localPort
    this.remotePort = remotePort
    this.context = server?.context ?? currentContext()
  }

  readonly setNoDelay = (): this => this
  readonly ref = (): this => this
  readonly unref = (): this => this
  override _read = (): void => undefined

  override _write(chunk: Buffer, _: unknown, done: () => void): void {
    if (this.#batch.at !== now()) {
      const chunks: Buffer[] = []
      this.#batch = { at: now(), chunks }
      this.#send((other) => other.#receive(Buffer.concat(chunks)))
    }
    // The writer may use its buffer again.
    const copy = Buffer.from(chunk)
    this.#batch.chunks.push(copy)
    this.written?.push(copy)
    done()
  }

  override _final(done: () => void): void {
    this.#send((other) => other.push(null))
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#send((other) => other.destroy())
    done(error)
  }

  #send(action: (other: Socket) => void): void {
    const { other } = this
    if (other) schedule(LATENCY_MS, () => other.destroyed || action(other), other.context)
  }

  #receive(bytes: Buffer): void {
    if (this.onread) this.onread.callback(bytes.length, bytes)
    else this.push(bytes)
  }
}

class Server extends EventEmitter {
  readonly context: Context = currentContext()
  #port: number | undefined

  get listening(): boolean {
    return this.#port !== undefined
  }

  listen({ port }: Endpoint): this {
    this.#port = port
    servers.set(port, this)
    schedule(0, () => this.emit('listening'))
    return this
  }

  address(): object | null {
    return this.listening ? { address: HOST, family: 'IPv4', port: this.#port } : null
  }
}

function connect(to: Endpoint | number): Socket {
  const { port, onread }: Endpoint = typeof to === 'number' ? { port: to } : to
  const socket = new Socket(32_768 + connections.length, port)
  const connection: Connection = {
    process: socket.context.thread?.process,
    written: [],
    isOpen: true,
  }
  connections.push(connection)
  socket.onread = onread
  socket.written = connection.written
  // Without a reader, a stream never reports its end.
  if (onread) socket.resume()
  socket.once('close', () => {
    connection.isOpen = false
  })
  const server = servers.get(port)
  if (server === undefined) {
    const refusal = Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' })
    schedule(2 * LATENCY_MS, () => socket.destroy(refusal))
    return socket
  }
  const accepted = new Socket(port, socket.localPort, server)
  accepted.other = socket
  socket.other = accepted
  schedule(LATENCY_MS, () => server.emit('connection', accepted), server.context)
  schedule(2 * LATENCY_MS, () => socket.emit('connect'))
  return socket
}

export const net: object = { connect, createConnection: connect, createServer: () => new Server() }
