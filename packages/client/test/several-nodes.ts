/**
 * Several nodes with one lock engine, so that a program can have a first and a second session. A test decides which
 * node the next session is on, and what each node does.
 */
import { createLockEngine, type EngineCall, type EngineOutput } from '@holdfast/lock-engine'
import type { SessionCall, SessionEvent, SessionPort, SessionPortEvents } from '@holdfast/session'
import { type Cluster, createCluster } from '../src/cluster/cluster.ts'
import type { ClusterOptions } from '../src/session/cluster-options.ts'

export interface Line {
  readonly session: number
  readonly node: string
  readonly client: SessionPortEvents
  /** Calls other than pings, oldest first. */
  readonly calls: SessionCall[]
  isOpen: boolean
}

export class SeveralNodes {
  /** All sessions, oldest first. */
  readonly lines: Line[] = []
  /** The nodes of the next sessions. The last one stays. */
  next: string[]
  /** Nodes that may not act: they answer pings, and keep all other calls. */
  readonly withoutAuthority = new Set<string>()
  /** Nodes that say nothing any more. */
  readonly mute = new Set<string>()
  readonly leaving = new Set<string>()
  /** From such an event on, the events of its session wait for `goOn`. */
  stalls: (line: Line, event: SessionEvent) => boolean = () => false
  /** Calls without a lock that the node refuses with `quota`. */
  refuses: (line: Line, call: SessionCall) => boolean = () => false
  readonly stalled: [Line, SessionEvent][] = []
  /** Each port waits for this before it opens. */
  gate: Promise<unknown> = Promise.resolve()
  leaseMs = 60_000
  /** For how long a program may trust its locks after a ping. */
  authorityMs = 60_000
  outliveMs = 0
  /** True when a session ends only with its call `close`, so that the node reads the calls before that. */
  endsLate = false
  /** By how much the clock of the program is ahead, because the program stood still. */
  skipped = 0
  /** How many locks have come to another session. */
  inherited = 0
  /** How many pongs the program has got. */
  pongs = 0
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
      openPort: (signal) => this.#openPort(signal),
      portsMax: 2,
      clock: { now: this.now, jumps: () => 0 },
      limits: { pingMsMax: 5, backUpAfterMs: 5 },
      ...options,
    })
  }

  get open(): readonly Line[] {
    return this.lines.filter(({ isOpen }) => isOpen)
  }

  /** The session that was opened at this place, from 0. */
  line(at: number): Line {
    const found = this.lines[at]
    if (found === undefined) throw new Error(`there is no session ${at + 1}`)
    return found
  }

  get lockCount(): number {
    return this.#engine.lockCount
  }

  async #openPort(signal: AbortSignal | undefined): Promise<SessionPort> {
    await this.gate
    signal?.throwIfAborted()
    const node = (this.next.length > 1 ? this.next.shift() : this.next[0]) as string
    this.#sessions += 1
    const session = this.#sessions
    const { leaseMs } = this
    let line: Line | undefined
    const early: SessionCall[] = []
    this.#engine.handle({ kind: 'session-opened', session, label: node }, this.now())
    return {
      outliveMs: this.outliveMs,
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
      close: () => {
        if (line !== undefined && !this.endsLate) this.end(line)
      },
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
      if (event.kind === 'inherited') this.inherited += 1
      if (event.kind === 'pong') this.pongs += 1
      line.client.onEvents([event])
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
      else if ('call' in call && this.refuses(line, call)) {
        this.tell(line, { kind: 'refused', call: call.call, code: 'quota', reason: 'no room' })
      } else if (call.kind !== 'introduce') this.#carryOut(line, call)
    })
  }

  #carryOut({ node, session }: Line, call: SessionCall): void {
    if (call.kind === 'ticket') {
      this.#give({ kind: 'session-ticket', session, ticket: call.ticket })
    } else if (call.kind === 'give-up') {
      this.#give({ kind: 'locks-revoked', session, locks: call.locks, lost: call.lost ?? [] })
    } else if (!this.withoutAuthority.has(node)) {
      // All nodes share one engine, which numbers the sessions of all.
      const named = call.kind === 'continue' && { session: `engine/${call.session.split('/')[1]}` }
      this.#give({ kind: 'call', session, call: { ...call, ...named } as EngineCall })
    }
  }

  #give(input: Parameters<ReturnType<typeof createLockEngine>['handle']>[0]): void {
    this.#engine.handle(input, this.now())
    this.#pump()
  }

  #pump(): void {
    for (let rounds = 0; rounds < 20; rounds += 1) {
      const outputs = this.#engine.drain()
      for (const output of outputs) this.#take(output)
      this.#engine.handle({ kind: 'tick' }, this.now())
      if (outputs.length === 0) break
    }
  }

  #take(output: EngineOutput): void {
    if (!('session' in output)) return
    const line = this.lines.find(({ session }) => session === output.session)
    if (line === undefined) return
    if (output.kind === 'event') this.tell(line, output.event)
    else if (output.kind === 'session-continued') {
      this.tell(line, { kind: 'closed', reason: 'continued' })
    } else if (output.kind === 'session-taken') {
      this.#engine.handle({ kind: 'session-closed', session: output.session }, this.now())
    }
  }

  /** The node hears of the end of the connection. */
  end(line: Line): void {
    if (!line.isOpen) return
    line.isOpen = false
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
