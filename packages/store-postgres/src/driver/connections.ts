/**
 * Limits a queue of calls to two server connections. A blocked backend does not notice a closed socket, so a
 * connection whose call was aborted stays open, and counts toward the limit, until the server responds.
 */
import { EventEmitter, once } from 'node:events'
import { waitByTimer } from '@holdfast/store/internal'
import { codeOf } from '../errors.ts'
import type { Settings } from '../settings.ts'
import { type Link, logIn, newLink, probeServer } from './login.ts'
import { type Statement, type Transaction, transact } from './transaction.ts'

/**
 * The idle timeout. Only the writing member keeps a connection; the others would find theirs broken when they
 * need it.
 */
const IDLE_MS = 5_000
/** How often a connection in use is renewed, to follow a changed DNS name or proxy. */
const AGE_MS = 10_000
/** When a silent second connection is presumed lost. The server times out a statement, but not a login. */
const LOST_MS = { login: 60_000, renewal: 10_000, read: 10_000, write: 10_000, end: 5_000 }
/** A lock timeout, a statement timeout or a deadlock, which a new connection would not cure. */
const BUSY_SERVER = /^(55P03|57014|40)/

interface Connection extends Link {
  /** What the connection does, or did last. */
  operation: keyof typeof LOST_MS
  /** When its last transaction or login began. */
  askedMs: number
  stopTimer?: () => void
}

export class Connections {
  onLoginFailure: ((error: unknown) => void) | undefined
  readonly #settings: Settings
  /** Oldest first. */
  readonly #open = new Set<Connection>()
  readonly #capacity = new EventEmitter()
  #kept: Connection | undefined
  #busy: Connection | undefined
  #dialedMs = 0
  #lastTookMs = 0
  #queueTail: Promise<unknown> = Promise.resolve()

  constructor(settings: Settings) {
    this.#settings = settings
  }

  /** How long the last transaction took, or the current one has taken if that is longer. */
  get latencyMs(): number {
    return Math.max(this.#lastTookMs, this.#busy ? nowMs() - this.#busy.askedMs : 0)
  }

  /** Runs one transaction after all earlier ones, and returns its rows. `isWritten` in one marks a change. */
  run<Row>(
    operation: 'read' | 'write',
    statements: readonly Statement[],
    signal: AbortSignal,
    secret?: string,
  ): Promise<Row[]> {
    return this.use(
      operation,
      (client) => transact(client, { operation, statements, secret }),
      signal,
    )
  }

  /** Like `run`, for a function that runs the transaction. */
  use<Row>(
    operation: Transaction['operation'],
    execute: (client: Link['client']) => Promise<unknown[]>,
    signal: AbortSignal,
  ): Promise<Row[]> {
    const before = this.#queueTail
    const result = until(before, signal).then(async () => {
      signal.throwIfAborted()
      const connection = await this.#take(signal)
      if (signal.aborted) this.#keep(connection)
      signal.throwIfAborted()
      connection.operation = operation
      connection.askedMs = nowMs()
      const rows = await this.#awaitWork(connection, execute(connection.client), signal)
      this.#lastTookMs = nowMs() - connection.askedMs
      const hasWritten = operation === 'write' && rows.some((row) => Object(row).isWritten === true)
      for (const other of this.#open) {
        if (other !== connection && other !== this.#kept && !mayWait(other, hasWritten))
          this.#drop(other)
      }
      this.#keep(connection)
      if (nowMs() >= this.#dialedMs + AGE_MS) this.#renew(connection).catch(() => undefined)
      return rows as Row[]
    })
    this.#queueTail = Promise.allSettled([before, result]).then(() => undefined)
    return result
  }

  /** Does not wait for the server, which may hang. */
  close(): void {
    for (const connection of this.#open) {
      if (connection === this.#kept) this.#end(connection)
      else if (connection !== this.#busy) this.#drop(connection)
    }
  }

  async #take(signal: AbortSignal): Promise<Connection> {
    while (this.#kept === undefined && this.#open.size >= 2) {
      // A call that waits keeps the process alive.
      const sockets = [...this.#open].map(({ socket }) => socket)
      for (const socket of sockets) socket.ref()
      await once(this.#capacity, 'change', { signal }).catch(() => undefined)
      for (const socket of sockets) socket.unref()
      signal.throwIfAborted()
    }
    const kept = this.#kept
    if (kept === undefined) return await this.#connect(signal)
    this.#kept = undefined
    kept.stopTimer?.()
    kept.socket.ref()
    return kept
  }

  async #connect(signal: AbortSignal): Promise<Connection> {
    const connection = this.#add(await this.#prepare(signal), 'login')
    await this.#awaitWork(connection, this.#logIn(connection), signal)
    return connection
  }

  #logIn(connection: Connection): Promise<void> {
    const login = logIn(connection, this.#settings)
    login.catch((error) => this.onLoginFailure?.(error))
    return login
  }

  /** Logs in beside the old connection, which serves on: the server may have no slot for another, or refuse the password. */
  async #renew(old: Connection): Promise<void> {
    const isDue = (): boolean => this.#open.size === 1 && (old === this.#kept || old === this.#busy)
    const link = isDue() && (await this.#prepare(AbortSignal.timeout(IDLE_MS)))
    if (!link || !isDue()) return
    const next = this.#add(link, 'renewal')
    this.#linger(next)
    await this.#logIn(next).then(
      () => this.#keep(next),
      () => this.#drop(next),
    )
  }

  async #prepare(signal: AbortSignal): Promise<Link> {
    this.#dialedMs = nowMs()
    // Probe first, so that the last connection slot is not spent on a login that gets blackholed.
    if (this.#open.size > 0) {
      const { socket } = await newLink(this.#settings)
      await until(probeServer(socket, this.#settings), signal).finally(() => socket.destroy())
    }
    return await until(newLink(this.#settings), signal)
  }

  #add(link: Link, operation: Connection['operation']): Connection {
    const connection: Connection = { ...link, operation, askedMs: nowMs() }
    this.#open.add(connection)
    link.client.on('end', () => this.#drop(connection))
    return connection
  }

  async #awaitWork<Result>(
    connection: Connection,
    work: Promise<Result>,
    signal: AbortSignal,
  ): Promise<Result> {
    const leave = (): void => {
      this.#busy = undefined
      if (connection.socket.connecting) this.#drop(connection)
      else this.#linger(connection)
    }
    this.#busy = connection
    try {
      return await until(work, signal, leave)
    } catch (error) {
      work.then(
        () => this.#keep(connection),
        (cause) => this.#fail(connection, cause),
      )
      throw error
    } finally {
      this.#busy = undefined
    }
  }

  /** Of two idle connections, the younger stays. */
  #keep(connection: Connection): void {
    const idle = [...this.#open].filter((one) => one === connection || one === this.#kept)
    const youngest = idle.pop()
    for (const older of idle) this.#end(older)
    if (youngest !== connection) return
    this.#kept = connection
    setIdleTimer(connection, IDLE_MS, () => this.#end(connection))
    this.#capacity.emit('change')
  }

  #end(connection: Connection): void {
    if (!this.#open.has(connection)) return
    if (this.#kept === connection) this.#kept = undefined
    connection.operation = 'end'
    this.#linger(connection)
    void connection.client.end()
  }

  /** PgBouncer would discard a server connection whose failed transaction is still open. */
  #fail(connection: Connection, cause: unknown): void {
    const end = (): void => this.#end(connection)
    const isHealthy = BUSY_SERVER.test(codeOf(cause))
    this.#linger(connection)
    // dd-trace never reports a query on a closed client.
    if (connection.operation === 'login' || connection.socket.destroyed) this.#drop(connection)
    else
      connection.client.query('ROLLBACK').then(isHealthy ? () => this.#keep(connection) : end, end)
  }

  #linger(connection: Connection): void {
    setIdleTimer(connection, LOST_MS[connection.operation], () => {
      const [oldest] = this.#open
      if (connection !== oldest) this.#drop(connection)
    })
  }

  #drop(connection: Connection): void {
    if (this.#kept === connection) this.#kept = undefined
    this.#open.delete(connection)
    connection.stopTimer?.()
    connection.socket.destroy()
    this.#capacity.emit('change')
  }
}

/**
 * Whether a backend may still be blocked although the server responds to others. A write may wait for a
 * standby indefinitely.
 */
function mayWait({ operation, askedMs }: Connection, hasWritten: boolean): boolean {
  const isYoung = nowMs() < askedMs + LOST_MS[operation]
  if (operation === 'renewal') return isYoung
  return !hasWritten && (operation === 'write' || (operation === 'read' && isYoung))
}

function nowMs(): number {
  return Math.round(process.uptime() * 1_000)
}

/**
 * Sets the single timer of an unused connection. Neither keeps the process alive, and fake timers do not
 * affect it.
 */
function setIdleTimer(connection: Connection, ms: number, then: () => void): void {
  connection.stopTimer?.()
  connection.stopTimer = waitByTimer(ms, then, false)
  connection.socket.unref()
}

/** Rejects when the signal aborts, without cancelling the work. */
function until<Result>(
  work: Promise<Result>,
  signal: AbortSignal,
  onAbort?: () => void,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      onAbort?.()
      reject(signal.reason)
    }
    if (signal.aborted) abort()
    else signal.addEventListener('abort', abort)
    void work.finally(() => signal.removeEventListener('abort', abort)).then(resolve, reject)
  })
}
