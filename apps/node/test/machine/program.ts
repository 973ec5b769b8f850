/** A program with a lasting session at a `MachineCluster`. It reads its events and sends its pings in virtual time. */
import { CLIENT_LIMITS, type SessionCall, type SessionEvent } from '@holdfast/session'
// @boundaries-ignore The test driver of a session is not published.
import { createLastingSession } from '../../../../packages/session/test/failover-driver.ts'
import { type MachineCluster, named } from './cluster.ts'

const STEP_MS = 10
const PING_MS = 250

export class Program {
  readonly events: SessionEvent[] = []
  /** The nodes that the program dials, in turn. */
  nodes: readonly string[]
  /** The node and the session number of the newest connection. */
  at = { node: '', session: 0 }
  /** A frozen program reads nothing and sends nothing. */
  isFrozen = false
  isEnded = false
  /** Sees each call on its way to a node. With true the connection breaks instead. */
  breaksAt: (call: SessionCall) => boolean = () => false
  /** Until when the program may rely on its locks. */
  trustedUntil = 0
  readonly #cluster: MachineCluster
  readonly #machine
  readonly #first: number
  readonly #lines = new Map<number, { readonly start; read: number }>()
  #pingedAt = 0
  #dials = 0
  #call = 0

  constructor(cluster: MachineCluster, nodes: readonly string[]) {
    this.#cluster = cluster
    this.nodes = nodes
    const first = this.#open(nodes[0] ?? '')
    this.#first = first
    const secret = String(first).repeat(32).slice(0, 32)
    this.#machine = createLastingSession({ secret, limits: CLIENT_LIMITS, first })
    this.call({ kind: 'ping', sent: 0 })
    this.#step()
  }

  get id(): string | undefined {
    return this.events.find((event) => event.kind === 'attached')?.id
  }

  get moves(): number {
    return this.events.filter(({ kind }) => kind === 'failed-over').length
  }

  call(call: object): number {
    this.#call += 1
    this.#put({ kind: 'call', call: { ...call, call: this.#call } } as LastingInput)
    return this.#call
  }

  /** Requests EX without any flag, unless the terms say more. */
  request(lock: number, name: string, terms = {}): number {
    const plain = { mode: 'EX', noQueue: false, useValue: false, notify: false }
    return this.call({ kind: 'request', lock, ...named(name), ...plain, ...terms })
  }

  take(...asked: Parameters<Program['request']>) {
    return this.await(this.request(...asked))
  }

  answer(call: number): SessionEvent | undefined {
    return this.events.find((event) => 'call' in event && event.call === call)
  }

  /** Runs the cluster until the call has its answer. */
  await(call: number): SessionEvent | undefined {
    this.#cluster.runUntil(() => this.answer(call) !== undefined)
    return this.answer(call)
  }

  /** Both ends notice that the connections have ended. */
  cut(): void {
    for (const connection of [...this.#lines.keys()]) {
      this.#hangUp(connection)
      this.#put({ kind: 'disconnected', connection, reason: 'cut' })
    }
  }

  /** Closes the first connection, and does not tell the session. */
  hangUpFirst(): void {
    this.#hangUp(this.#first)
  }

  close(): void {
    this.#put({ kind: 'close' })
    this.isEnded = true
  }

  #send(connection: number, call: SessionCall): void {
    if (!this.#lines.has(connection)) return
    if (!this.breaksAt(call)) {
      this.#give(connection, 'session-call', { call })
      return
    }
    this.#hangUp(connection)
    const end = { kind: 'disconnected', connection, reason: 'cut' } as const
    this.#cluster.later(STEP_MS, () => this.#put(end))
  }

  #open(node: string) {
    const connection = this.#cluster.session(node)
    this.at = { node, session: connection }
    this.#lines.set(connection, { start: this.#cluster.nodes.get(node), read: 0 })
    return connection
  }

  #step(): void {
    if (this.isEnded) return
    this.#cluster.later(STEP_MS, () => this.#step())
    if (this.isFrozen) return
    for (const [connection, line] of [...this.#lines]) {
      const heard = line.start.events.get(connection) ?? []
      while (line.read < heard.length)
        this.#put({ kind: 'event', connection, event: withVersion(heard[line.read++]) })
      if (isRunning(line.start) || !this.#lines.delete(connection)) continue
      this.#put({ kind: 'disconnected', connection, reason: 'the node is gone' })
    }
    this.#put({ kind: 'tick' })
    if (this.#cluster.now < this.#pingedAt + PING_MS) return
    this.#pingedAt = this.#cluster.now
    this.call({ kind: 'ping', sent: 0 })
  }

  #put(input): void {
    this.#machine.handle(input, this.#cluster.now)
    for (const output of this.#machine.drain()) this.#carryOut(output)
  }

  #carryOut(output): void {
    if (output.kind === 'send') this.#send(output.connection, output.call)
    else if (output.kind === 'hang-up') this.#hangUp(output.connection)
    else if (output.kind === 'dial') this.#cluster.later(1, () => this.#dial())
    else if (output.kind === 'ended') this.isEnded = true
    else if (output.kind === 'event') this.events.push(output.event)
    else if (output.news.kind === 'extended')
      this.trustedUntil = Math.max(this.trustedUntil, output.news.at + output.news.forMs)
    else if (output.news.kind !== 'ended') {
      const { kind, at, authorityMs } = output.news
      this.trustedUntil = Math.max(kind === 'failed-over' ? 0 : this.trustedUntil, at + authorityMs)
    }
  }

  #dial(): void {
    this.#dials += 1
    const node = this.nodes[this.#dials % this.nodes.length] ?? ''
    const isThere = !this.isFrozen && isRunning(this.#cluster.nodes.get(node))
    this.#put(
      isThere
        ? { kind: 'dialed', connection: this.#open(node) }
        : { kind: 'not-dialed', goesOn: false },
    )
  }

  #hangUp(connection: number): void {
    this.#give(connection, 'session-gone', { isDead: false })
    this.#lines.delete(connection)
  }

  #give(session: number, kind: string, more = {}): void {
    const start = this.#lines.get(session)?.start
    if (isRunning(start)) this.#cluster.give(start.name, { kind, session, ...more })
  }
}

/** As the codec of a real connection does. */
function withVersion(event) {
  return event.kind === 'pong' ? { ...event, version: 9 } : event
}

function isRunning(start): boolean {
  return start?.up === true && !start.machine.stopped
}
