/**
 * A thin client program and its agent, which runs the production code. Each is a process that may stall or be
 * killed. The pair checks what `ProgramChecker` would seldom catch:
 *
 * - When the agent confirms a session failover, the new node's lease covers the program's current deadline.
 * - The agent releases a dead program's locks at once, and a frozen one's soon after its deadline.
 */
import { type AgentLine, readLine, ServedProgram, SpaceCounts } from '@holdfast/agent/internal'
import type { Instant, Millis } from '@holdfast/primitives'
import { Violation } from '../checkers/checker.ts'
import { sessionClockOf } from './clock-steps.ts'
import { type Clock, Process } from './process.ts'
import type { Sockets } from './sockets.ts'
import { ThinClient } from './thin-client.ts'
import { performance } from './virtual-system.ts'

export interface PairSetup {
  readonly name: string
  readonly addresses: readonly string[]
  readonly neighbours: readonly string[]
  readonly clock: Clock
  readonly sockets: Sockets
  /** The delivery delay of a protocol line, because a busy machine schedules its reader late. */
  readonly latencyMs: Millis
  note(what: string, detail?: unknown): void
}

/** Longer than any session lease plus the silence that the agent tolerates. */
const FROZEN_MS = 40_000

export class AgentPair {
  readonly program: Process
  readonly agent: Process
  readonly client: ThinClient
  /** Resolves when the agent has closed the connection, or is killed. */
  readonly over: PromiseWithResolvers<void> = Promise.withResolvers()
  readonly #setup: PairSetup
  readonly #served: ServedProgram
  #isOver = false
  #hasReportedLoss = false
  #confirms = 0

  constructor(setup: PairSetup, pid: number) {
    const { name, addresses, neighbours, clock } = setup
    this.#setup = setup
    this.program = new Process(name, [], clock)
    this.agent = new Process(name, neighbours, clock)
    this.agent.pid = pid
    this.program.observed = this.agent.observed
    this.agent.observed.onConfirm = (leasedUntil) => this.#assertCovered(leasedUntil)
    const toAgent = this.#pipeTo(this.agent)
    const toProgram = this.#pipeTo(this.program)
    const wire = {
      write: (text: string): void => {
        const line = JSON.parse(text) as AgentLine
        this.#hasReportedLoss ||= line.kind === 'lost'
        setup.note('gets', line)
        toProgram(() => this.client.onLine(line))
      },
      close: (): void => this.#end(),
    }
    const options = {
      addresses,
      token: name.padEnd(16, '.'),
      clock: sessionClockOf(name),
    }
    this.#served = this.agent.run(() => new ServedProgram(wire, options, new SpaceCounts()))
    const pipe = {
      write: (line: object) => toAgent(() => this.#served.onLine(readLine(JSON.stringify(line)))),
      close: () => toAgent(() => this.#served.onGone()),
    }
    this.client = new ThinClient(pipe, { name, pid })
  }

  /** Lines keep their order, in whatever order a process that wakes up runs its timers. */
  #pipeTo(reader: Process): (read: () => void) => void {
    const unread: (() => void)[] = []
    return (read) => {
      unread.push(read)
      reader.after(this.#setup.latencyMs, () => unread.shift()?.())
    }
  }

  #end(): void {
    this.#isOver = true
    this.over.resolve()
  }

  /** The program notices the closed connection only when it runs. */
  killAgent(): void {
    this.#setup.sockets.kill(this.agent)
    const close = (): void => this.client.close({ reason: 'connection-lost' })
    this.program.after(this.#setup.latencyMs, close)
    this.#end()
  }

  /**
   * Forces a session failover, at a moment when the new node may grant a shorter lease than the previous one.
   */
  cutAgent(): void {
    for (const socket of this.#setup.sockets.open)
      if (socket.process === this.agent && socket.secret !== undefined) socket.cut(0)
  }

  stopAgent(): void {
    this.agent.after(0, () => this.#served.stop({ reason: 'agent-stopped' }))
  }

  killProgram(): void {
    const { clock, latencyMs, name } = this.#setup
    this.program.kill()
    this.agent.after(latencyMs, () => {
      this.#served.onGone()
      if (!this.#isOver) clock.after(0, () => fail(`the agent still waits for the dead ${name}`))
    })
  }

  /** Call this while the program holds a lock. */
  freezeProgram(): void {
    const { clock, name } = this.#setup
    this.program.stall(FROZEN_MS, true)
    clock.after(FROZEN_MS - 1, () => {
      if (!this.#isOver && !this.#hasReportedLoss) fail(`the frozen ${name} still has its lock`)
    })
  }

  /** The gate may release the `confirm` of an abandoned failover together with the next. The last one counts. */
  #assertCovered(leasedUntil: Instant): void {
    const confirm = ++this.#confirms
    const { holds, deadline } = this.client
    if (!holds || this.program.isKilled) return
    if (deadline <= Math.max(leasedUntil, performance.now())) return
    const message = `trusts until ${deadline}, and its next node has promised until ${leasedUntil}`
    this.#setup.clock.after(0, () => {
      if (confirm === this.#confirms) fail(`${this.#setup.name} ${message}`)
    })
  }
}

function fail(sentence: string): never {
  throw new Violation('agents', sentence)
}
