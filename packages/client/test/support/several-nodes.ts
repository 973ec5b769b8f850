/**
 * Several nodes with one lock engine, which reclaims the locks of a session that moves. A test decides which node the next
 * connection is to, and what each node does. The rounds between nodes take no time here.
 */
import { createLockEngine, type EngineOutput } from '@holdfast/lock-engine'
import type { EngineCall } from '@holdfast/lock-engine/internal'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { offerIn, type SessionPort, type SessionPortEvents } from '@holdfast/session/internal'
import { type Cluster, createCluster } from '../../src/cluster/cluster.ts'
import type { ClusterOptions } from '../../src/session/cluster-options.ts'
import { HEALTHY } from './fake-node.ts'

export interface Line {
  readonly session: number
  readonly node: string
  readonly client: SessionPortEvents
  /** Calls other than pings, oldest first. */
  readonly calls: SessionCall[]
  isOpen: boolean
  route?: Route
  isReplaced?: boolean
  isFreed?: boolean
}

interface Route {
  readonly id: string
  readonly number: number
}

export class SeveralNodes {
  /** All connections, oldest first. */
  readonly lines: Line[] = []
  /** The nodes of the next connections. The last one stays. */
  next: string[]
  /** Nodes that may not act: they answer pings, and keep all other calls. */
  readonly withoutAuthority = new Set<string>()
  /** Nodes that say nothing any more. */
  readonly mute = new Set<string>()
  readonly leaving = new Set<string>()
  /** From such an event on, the events of its connection wait for `goOn`. */
  stalls: (line: Line, event: SessionEvent) => boolean = () => false
  readonly stalled: [Line, SessionEvent][] = []
  leaseMs = 60_000
  /** For how long a program may rely on its locks after a ping. */
  authorityMs = 60_000
  outliveMs = 0
  /** Nodes of version 1 let no session move. */
  version = 2
  /** With true a busy session opens a spare connection by itself. */
  hasOthers = false
  /** By how much the clock of the program is ahead, because the program stalled. */
  skipped = 0
  /** How many moves have ended. */
  moves = 0
  readonly #engine = createLockEngine()
  #sessions = 0
  #travelling = 0
  #stoppedAt: number | undefined
  #stoodMs = 0

  constructor(next: readonly string[]) {
    this.next = [...next]
    const self = { id: 1, joined: 1, eligible: true, weight: 1, name: 'engine' }
    this.#engine.install(
      { epoch: 1, lastActive: 0, self: 1, members: [self], notes: [] } as never,
      0,
    )
    this.#engine.resume()
    this.#engine.activate(0)
    this.#engine.open(0)
  }

  readonly now = (): number => (this.#stoppedAt ?? performance.now() - this.#stoodMs) + this.skipped

  /** The clock stands still while a message travels. Otherwise a busy machine would look like a node that hangs. */
  #carry(deliver: () => void): void {
    this.#stoppedAt ??= performance.now() - this.#stoodMs
    this.#travelling += 1
    setImmediate(() => {
      deliver()
      this.#travelling -= 1
      if (this.#travelling > 0) return
      this.#stoodMs = performance.now() - (this.#stoppedAt ?? 0)
      this.#stoppedAt = undefined
    })
  }

  connect(options: Partial<ClusterOptions> = {}): Promise<Cluster> {
    return createCluster({
      openPort: (signal) => this.openPort(signal),
      portsMax: 2,
      clock: { now: this.now, jumps: () => 0 },
      limits: { pingMsMax: 5 },
      ...options,
    })
  }

  get open(): readonly Line[] {
    return this.lines.filter(({ isOpen }) => isOpen)
  }

  /** The connection that was opened at this place, from 0. */
  line(at: number): Line {
    const found = this.lines[at]
    if (found === undefined) throw new Error(`there is no connection ${at + 1}`)
    return found
  }

  get lockCount(): number {
    return this.#engine.lockCount
  }

  async openPort(signal: AbortSignal | undefined): Promise<SessionPort> {
    signal?.throwIfAborted()
    const node = (this.next.length > 1 ? this.next.shift() : this.next[0]) as string
    this.#sessions += 1
    const session = this.#sessions
    const { leaseMs } = this
    let line: Line | undefined
    const early: SessionCall[] = []
    this.#engine.handle({ kind: 'session-opened', session, label: node }, this.now())
    return {
      receive: (client) => {
        line = { session, node, client, calls: [], isOpen: true }
        this.lines.push(line)
        const opened = { kind: 'opened', session: `${node}/${session}`, leaseMs, node }
        this.tell(line, opened as SessionEvent)
        if (this.leaving.has(node)) this.tell(line, { kind: 'leaving', forMs: 5_000 })
        for (const call of early) this.#hear(line, call)
      },
      send: (call) => {
        if (line === undefined) early.push(call)
        else this.#hear(line, call)
      },
      close: () =>
        this.#carry(() => {
          if (line !== undefined && this.outliveMs === 0) this.end(line)
          else if (line !== undefined) line.isOpen = false
        }),
    }
  }

  /** Delivers the events that `stalls` has held back. */
  goOn(): void {
    this.stalls = () => false
    for (const [line, event] of this.stalled.splice(0)) this.tell(line, event)
  }

  tell(line: Line, event: SessionEvent): void {
    if (this.stalled.some(([one]) => one === line) || this.stalls(line, event)) {
      this.stalled.push([line, event])
      return
    }
    this.#carry(() => {
      if (this.mute.has(line.node) || !line.isOpen) return
      line.client.onEvents([event])
      if (event.kind === 'resumed') this.moves += 1
    })
  }

  #hear(line: Line, call: SessionCall): void {
    this.#carry(() => {
      const { node, isOpen } = line
      if (!isOpen || this.mute.has(node)) return
      if (call.kind === 'ping') {
        const authorityMs = this.withoutAuthority.has(node) ? 0 : this.authorityMs
        this.tell(line, { ...call, kind: 'pong', authorityMs })
        return
      }
      line.calls.push(call)
      if (call.kind === 'close') this.end(line)
      else this.#carryOut(line, call)
    })
  }

  #carryOut(line: Line, call: SessionCall): void {
    const { node, session } = line
    if (call.kind === 'ticket') this.#onTicket(line, offerIn(call.ticket))
    else if (call.kind === 'attach') this.#onAttach(line, { id: call.secret, number: call.route })
    else if (call.kind === 'confirm') this.#onConfirm(line, call.entries !== undefined)
    else if (call.kind === 'reclaim' || call.kind === 'reclaims-end')
      this.#give({ ...call, session })
    else if (call.kind === 'query' && call.what === 'status' && call.scope)
      this.tell(line, { kind: 'report', call: call.call, status: HEALTHY })
    else if (call.kind === 'give-up') this.#give({ ...call, kind: 'locks-revoked', session })
    else if (!['introduce', 'spare'].includes(call.kind) && !this.withoutAuthority.has(node))
      this.#give({ kind: 'call', session, call: call as EngineCall })
  }

  #onTicket(line: Line, offer: ReturnType<typeof offerIn>): void {
    if (this.version === 1 || offer?.lasts !== true) return
    const route = { id: offer.secret, number: 1 }
    this.#give({ kind: 'session-route', session: line.session, route, replays: false })
    this.#tellAttached(line, route)
  }

  #onAttach(line: Line, route: Route): void {
    if (this.leaving.has(line.node)) this.tell(line, { kind: 'closed', reason: 'refused' })
    else this.#tellAttached(line, route)
  }

  #tellAttached(line: Line, route: Route): void {
    line.route = route
    this.tell(line, { kind: 'attached', id: route.id, saves: false, hasOthers: this.hasOthers })
  }

  #onConfirm(line: Line, replays: boolean): void {
    this.#give({
      kind: 'session-route',
      session: line.session,
      route: line.route as Route,
      replays,
    })
    for (const earlier of this.#earlier(line).filter(({ isReplaced }) => !isReplaced)) {
      earlier.isReplaced = true
      this.#give({ kind: 'session-replaced', session: earlier.session })
      this.tell(earlier, { kind: 'closed', reason: 'continued' })
    }
    this.tell(line, { kind: 'replay' })
    if (!replays) this.#resume(line)
  }

  #earlier({ session, route }: Line): readonly Line[] {
    return this.lines.filter((one) => one.session !== session && one.route?.id === route?.id)
  }

  #resume(line: Line): void {
    this.tell(line, { kind: 'resumed' })
    for (const earlier of this.#earlier(line)) this.#free(earlier)
  }

  #give(input: Parameters<ReturnType<typeof createLockEngine>['handle']>[0]): void {
    this.#engine.handle(input, this.now())
    this.#pump()
  }

  #pump(): void {
    for (let rounds = 0; rounds < 200; rounds += 1) {
      const outputs = this.#engine.drain()
      for (const output of outputs) this.#take(output)
      this.#engine.handle({ kind: 'tick' }, this.now())
      if (outputs.length === 0 && (this.#engine.deadline() ?? Infinity) > this.now()) break
    }
  }

  #take(output: EngineOutput): void {
    if (!('session' in output)) return
    const line = this.lines.find(({ session }) => session === output.session)
    if (line === undefined) return
    if (output.kind === 'event') this.tell(line, output.event)
    else if (output.kind !== 'route' || output.step === 'forgotten') return
    else if (output.step === 'reclaimed') this.#resume(line)
    else this.tell(line, { kind: 'closed', reason: 'refused', detail: output.reason })
  }

  /** The node hears of the end of the connection, and frees the locks. */
  end(line: Line): void {
    line.isOpen = false
    if (!line.isReplaced) this.#free(line)
  }

  #free(line: Line): void {
    if (line.isFreed) return
    line.isFreed = true
    this.#give({ kind: 'session-closed', session: line.session })
  }

  /** The connection breaks, and both sides hear of it. */
  cut(line: Line): void {
    this.end(line)
    line.client.onClose('the node died')
  }

  /** The connection breaks, and the node keeps the locks. */
  breakOff(line: Line): void {
    if (!line.isOpen) return
    line.isOpen = false
    line.client.onClose('the cable was pulled')
  }

  leave(node: string): void {
    this.leaving.add(node)
    for (const line of this.open) {
      if (line.node === node) this.tell(line, { kind: 'leaving', forMs: 5_000 })
    }
  }
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}

/** Resolves when it is true; rejects when the test seems to hang. */
export async function until(test: () => boolean, what = 'it'): Promise<void> {
  for (let tries = 0; tries < 60_000; tries += 1) {
    if (test()) return
    await pause(5)
  }
  throw new Error(`${what} did not happen`)
}

/** `late` for what waits until a lease of these nodes is over. */
export async function inTime<Value>(promise: Promise<Value>): Promise<Value | 'late'> {
  return Promise.race([promise, pause(30_000).then(() => 'late' as const)])
}
