/** One process of a program. It may stall or be killed while the rest of the world keeps running. */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Incarnation, Instant, Millis } from '@holdfast/primitives'
import type { WorldNode } from '../base/world-node.ts'

export interface Clock {
  now(): Instant
  /** Runs code of a program later. Its promises settle before the next event of the world. */
  after(delayMs: Millis, action: () => void): void
}

/** How often a process checks whether its node runs again, ms. */
const HOST_POLL_MS = 5

const current = new AsyncLocalStorage<Process>()

/** The process whose code is currently running. */
export function currentProcess(): Process {
  return current.getStore() as Process
}

/** What the sockets have seen of a process and its thread. */
interface ObservedTraffic {
  /** Resolves at the first `confirm`. */
  readonly failover: PromiseWithResolvers<void>
  /** How many failovers its sessions have begun. */
  failovers: number
  /** True from a `confirm` of the session until `resumed`. */
  isFailingOver: boolean
  /** True from the handshake of a session until the next `pong`. */
  isOpening?: boolean
  /** The secret of its newest session. */
  secret?: string | undefined
  /** For each session that has no full extension, by its secret: when a grant last came to it. */
  readonly unregisteredGrants: Map<string | undefined, Instant>
  /** For the owners that a job watches, when the client has learned the queue position of their request in EX. */
  readonly queuedAt: Map<string | undefined, Instant>
  /** For the names that a job watches, the secrets of the sessions that have requested them. */
  readonly requesters: Map<string, Set<string | undefined>>
  /** Called at each `confirm`, with the expiry of the lease that the node has granted on that connection. */
  onConfirm?: (leasedUntil: Instant) => void
}

export class Process {
  readonly program: string
  /** The nodes on the machine of this process. */
  readonly neighbours: readonly string[]
  /** The node embedded in this process. The program stalls with it, and ends with its current incarnation. */
  readonly host: WorldNode | undefined
  /** Resolves when the process has ended with its node. */
  readonly death: PromiseWithResolvers<void> = Promise.withResolvers()
  observed: ObservedTraffic = {
    failover: Promise.withResolvers(),
    failovers: 0,
    unregisteredGrants: new Map(),
    queuedAt: new Map(),
    isFailingOver: false,
    requesters: new Map(),
  }
  /** Distinguishes the successive processes of one program. */
  pid = 1
  /** True for the connection thread, which keeps running while its program blocks. */
  isThread = false
  /** For a thread, its process. */
  main: Process = this
  /** The longest session timeout that the program's options allow. */
  timeoutMs: Millis
  /** The program's option of that name. */
  mayBlockMs: Millis = Infinity
  /** True if its last stall was more than a block of its event loop. */
  wasPaused = false
  /** True when the program has called `close`. */
  isClosed = false
  /** Until when that call must leave the locks of running work alone. */
  drainsUntil: Instant = -Infinity
  readonly #clock: Clock
  readonly #due: (() => void)[] = []
  readonly #start: Incarnation | undefined
  #thread: Process | undefined
  #isStalled = false
  #isKilled = false
  /** The sum of all stalls, including the rest of the current one, ms. */
  #stalledMs: Millis = 0
  #stalledUntil: Instant = 0

  constructor(program: string, neighbours: readonly string[], clock: Clock, host?: WorldNode) {
    this.program = program
    this.neighbours = neighbours
    this.host = host
    this.timeoutMs = host === undefined ? Infinity : 0
    this.#clock = clock
    this.#start = host?.incarnation
  }

  get thread(): Process {
    this.#thread ??= new Process(this.program, this.neighbours, this.#clock)
    this.#thread.isThread = true
    this.#thread.main = this.main
    this.#thread.pid = this.pid
    this.#thread.observed = this.observed
    return this.#thread
  }

  get hasThread(): boolean {
    return this.#thread !== undefined
  }

  get isStalled(): boolean {
    return this.#isStalled || (this.host !== undefined && this.host.state !== 'running')
  }

  /**
   * How long the process has been stalled so far, ms. A checker that reads `held` runs its code during a
   * stall.
   */
  get totalStalledMs(): Millis {
    return this.#stalledMs - this.stallLeftMs
  }

  get stallLeftMs(): Millis {
    return Math.max(0, this.#stalledUntil - this.#clock.now())
  }

  get isKilled(): boolean {
    this.#isKilled ||= this.host?.incarnation !== this.#start
    return this.#isKilled
  }

  kill(): void {
    this.#isKilled = true
    this.#thread?.kill()
  }

  run<Result>(action: () => Result): Result {
    return current.run(this, action)
  }

  after(delayMs: Millis, action: () => void): void {
    this.#clock.after(delayMs, () => {
      if (this.isKilled) return this.death.resolve()
      if (!this.isStalled) return this.run(action)
      if (!this.#isStalled) this.stall(HOST_POLL_MS, true)
      this.#due.push(action)
    })
  }

  /** Holds back timers and socket events for this long. Afterwards they run oldest first or newest first. */
  stall(forMs: Millis, isOldestFirst: boolean): void {
    this.#isStalled = true
    this.#stalledMs += forMs
    this.#stalledUntil = this.#clock.now() + forMs
    this.#clock.after(forMs, () => {
      const due = this.#due.splice(0)
      this.#isStalled = false
      for (const action of isOldestFirst ? due : due.reverse()) this.after(0, action)
    })
  }

  /** True when the process has just resumed, so that its timers are late. */
  get hasJustWoken(): boolean {
    return this.#stalledMs > 0 && this.#clock.now() <= this.#stalledUntil + 1
  }
}
