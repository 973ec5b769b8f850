/**
 * A mock agent with no cluster behind it. It grants every request; the trial decides what else it sends, and
 * when.
 */
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'

type Message = Readonly<Record<string, unknown>>

/** The highest token, which no double can hold. */
export const TOKEN: bigint = 2n ** 64n - 1n
const PIECE_BYTES = 7

export interface Script {
  /** The lease duration in each pong. */
  readonly trustMs: number
  /** Maps each outgoing message to the messages actually written. */
  readonly dress?: (line: Message) => readonly Message[]
  /** Writes a few bytes at a time, without regard to lines and characters. */
  readonly inPieces?: boolean
}

export interface Ping {
  readonly sent: unknown
  /** Wall-clock arrival time. The client read its clock before that. */
  readonly at: number
}

/** The agent's side of one connection. */
export class ScriptedConnection {
  /** The client's id for the last lock that it requested. */
  lock: unknown
  ping: Ping | undefined
  /** With true, pings get no answer. */
  isSilent = false
  /** The latest lease expiry that any pong has allowed, by the wall clock. */
  leaseUntil: number = Number.NEGATIVE_INFINITY
  heardAt: number | undefined
  /** When the client closed the connection. */
  closedAt: number | undefined
  onClosed: ((at: number) => void) | undefined
  readonly #socket: Socket
  readonly #script: Script
  readonly #onLine: (connection: ScriptedConnection, line: Message) => void
  #recalls = 0
  #unwritten = Buffer.alloc(0)

  constructor(
    socket: Socket,
    script: Script,
    onCall: (connection: ScriptedConnection, line: Message) => void,
  ) {
    this.#socket = socket
    this.#script = script
    this.#onLine = onCall
    const onEnd = (): void => {
      this.closedAt ??= Date.now()
      this.onClosed?.(this.closedAt)
    }
    socket.on('end', onEnd).on('error', onEnd)
    // The socket reports its errors itself.
    createInterface({ input: socket })
      .on('line', (text) => this.#take(parse(text)))
      .on('error', () => undefined)
  }

  /** Writes the lines together. */
  write(...lines: readonly Message[]): void {
    const { dress = (line) => [line], inPieces } = this.#script
    const text = lines
      .flatMap(dress)
      .map((line) => `${JSON.stringify(line)}\n`)
      .join('')
    if (inPieces !== true) return void this.#socket.write(text)
    const isIdle = this.#unwritten.length === 0
    this.#unwritten = Buffer.concat([this.#unwritten, Buffer.from(text)])
    if (isIdle) void this.#drip()
  }

  /** The line that answers a ping. */
  pong(ping: Ping, trustMs: number): Message {
    this.leaseUntil = Math.max(this.leaseUntil, ping.at + trustMs)
    return { kind: 'pong', sent: ping.sent, trustMs }
  }

  /** The line of a new recall. */
  recall(): Message {
    this.heardAt = undefined
    this.#recalls += 7
    return { kind: 'recall', recall: this.#recalls }
  }

  hangUp(): void {
    this.#socket.destroy()
  }

  #take(line: Message): void {
    const { kind, sent, recall } = line
    if (kind === 'hello') this.write({ kind, version: 1, revision: 4 })
    else if (kind === 'ping') {
      this.ping = { sent, at: Date.now() }
      if (!this.isSilent) this.write(this.pong(this.ping, this.#script.trustMs))
    } else if (kind !== 'heard') this.#onLine(this, line)
    else if (recall === this.#recalls) this.heardAt ??= Date.now()
  }

  async #drip(): Promise<void> {
    while (this.#unwritten.length > 0 && this.#socket.writable) {
      const piece = this.#unwritten.subarray(0, PIECE_BYTES)
      this.#socket.write(piece)
      await delay(1)
      this.#unwritten = this.#unwritten.subarray(piece.length)
    }
  }
}

export class ScriptedAgent {
  /** The connection of the last request. A client may have several. */
  connection: ScriptedConnection | undefined
  readonly #server = createServer({ allowHalfOpen: false })
  readonly #connections: ScriptedConnection[] = []
  readonly #script: Script
  #count = 0

  constructor(script: Script) {
    this.#script = script
    this.#server.on('connection', (socket) => {
      this.#connections.push(
        new ScriptedConnection(socket, script, (connection, line) =>
          this.#onCall(connection, line),
        ),
      )
    })
  }

  async listen(path: string): Promise<void> {
    await once(this.#server.listen(path), 'listening')
  }

  close(): void {
    for (const connection of this.#connections) connection.hangUp()
    this.#server.close()
  }

  #onCall(connection: ScriptedConnection, { kind, call, lock, change }: Message): void {
    const end = (more: Message): Message => ({ kind: 'completion', call, lock, ...more })
    if (kind === 'request') {
      this.connection = connection
      connection.lock = lock
      // Like the real agent, this one renews the deadline before a grant.
      const pongs =
        connection.ping === undefined
          ? []
          : [connection.pong(connection.ping, this.#script.trustMs)]
      connection.write(...pongs, end({ outcome: 'granted', mode: 'EX', token: String(TOKEN) }))
    } else if (kind === 'unlock') connection.write(end({ outcome: 'unlocked' }))
    else if (kind === 'cancel') connection.write(end({ outcome: 'nothing-to-cancel' }))
    else if (kind === 'back-up') connection.write(end({ outcome: 'done' }))
    else if (kind === 'count')
      connection.write(end({ outcome: 'done', count: this.#change(change) }))
    else if (call === undefined)
      connection.write({ kind: 'refused', reason: 'the line is no call' })
    else connection.write(end({ outcome: 'refused', reason: 'no puppet needs this call' }))
  }

  #change(change: unknown): number {
    const before = this.#count
    if (change === 'up' || (change === 'first' && before === 0)) this.#count += 1
    if (change === 'down' && before > 0) this.#count -= 1
    return before
  }
}

function parse(text: string): Message {
  try {
    return { ...JSON.parse(text) }
  } catch {
    return {}
  }
}
