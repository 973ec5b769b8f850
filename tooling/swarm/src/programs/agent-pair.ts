/**
 * A thin client program and its agent, which runs the production code. Each is a process that may stall or be
 * killed. The pair checks what `ProgramChecker` would seldom catch:
 *
 * - When the agent confirms a session failover, the new node's lease covers the program's current deadline.
 * - The agent releases a dead program's locks at once, and a frozen one's soon after its deadline.
 * - A program whose process the agent watches keeps its session through a block, but only while it runs.
 */
import {
  type AgentLine,
  type ProcessSample,
  readLine,
  ServedProgram,
  SpaceCounts,
} from '@holdfast/agent/internal'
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
  /** True for a client like Python's, which has `mayBlockMs` and sends `watch`. */
  readonly isWatched: boolean
  note(what: string, detail?: unknown): void
}

/** Longer than any session lease plus the silence that the agent tolerates. */
const FROZEN_MS = 40_000
/** Less would cap the session timeout. */
const MAY_BLOCK_MS = 8_000

/** What the agent finds under the PID of a program that sends no line. */
const SAMPLES = {
  running: (now) => ({ startTime: 1, isStopped: false, progress: now }),
  stopped: () => ({ startTime: 1, isStopped: true, progress: 0 }),
  frozen: () => ({ startTime: 1, isStopped: false, progress: 0 }),
  /** A debugger holds one thread, and the others wait for it. */
  traced: (now) => ({ startTime: 1, isStopped: true, progress: now }),
  /** The PID has a new process, and a child of the program keeps the connection open. */
  replaced: (now) => ({ startTime: 2, isStopped: false, progress: now }),
  unseen: () => undefined,
} satisfies Record<string, (now: Instant) => ProcessSample | undefined>

export type ProcessState = keyof typeof SAMPLES
export const PROCESS_STATES: readonly ProcessState[] = Object.keys(SAMPLES) as ProcessState[]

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
  #state: ProcessState = 'stopped'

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
        if (line.kind === 'closed') this.#assertNotRunning(line.detail)
        setup.note('gets', line)
        toProgram(() => this.client.onLine(line))
      },
      close: (): void => this.#end(),
      sample: (): Promise<ProcessSample | undefined> => this.#sample(),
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
    const watch = { kind: 'watch', pid, pidNamespace: 1, startTime: 1 }
    this.client = setup.isWatched
      ? new ThinClient(pipe, { name, pid, mayBlockMs: MAY_BLOCK_MS }, watch)
      : new ThinClient(pipe, { name, pid })
  }

  #sample(): Promise<ProcessSample | undefined> {
    const { clock, latencyMs } = this.#setup
    const sample = SAMPLES[this.program.isStalled ? this.#state : 'running'](clock.now())
    return new Promise((resolve) => this.agent.after(latencyMs, () => resolve(sample)))
  }

  #assertNotRunning(detail = ''): void {
    if (this.#state !== 'running' || !detail.includes('sent no line')) return
    this.#setup.clock.after(0, () => fail(`the running ${this.#setup.name} was taken for hung`))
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

  /** Silences a program that holds a lock. One that is `running` meanwhile makes a call that keeps the GIL. */
  freezeProgram(state: ProcessState = 'stopped'): void {
    const { clock, name, note } = this.#setup
    note('falls silent', state)
    this.#state = state
    this.program.stall(FROZEN_MS, true)
    clock.after(FROZEN_MS - 1, () => {
      this.#state = 'stopped'
      if (state === 'running' || this.#isOver || this.#hasReportedLoss) return
      fail(`the ${state} ${name} still has its lock`)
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
