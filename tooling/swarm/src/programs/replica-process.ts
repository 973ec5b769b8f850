/**
 * The process of a replica: a program with a node in a thread. `replace-system.ts` gives this module to the node's
 * package in place of `start-worker.ts` and `process-exit.ts`.
 */
import { EventEmitter } from 'node:events'
import type { WorldNode } from '../base/world-node.ts'
import type { World } from '../world/world.ts'
import { type Clock, currentProcess, Process } from './process.ts'
import type { MessagePort } from './virtual-threads.ts'

/** One thread. Both stall with their machine, but each may end without the other. */
export class ReplicaThread extends Process {
  readonly exitHooks = new Set<() => void>()
  readonly os: OsProcess
  /** In a main thread: gets each thread that it starts. */
  onWorker: ((worker: NodeWorker) => void) | undefined
  onUncaught: ((error: unknown) => void) | undefined
  /** True from the `exit` event on. The event loop has ended, but exit handlers may still read `held`. */
  isExiting = false
  #hasEnded = false

  constructor(program: string, os: OsProcess) {
    super(program, [], os.clock, os.node)
    this.os = os
  }

  override get isStalled(): boolean {
    const { state } = this.os.node
    return this.isExiting || this.stallLeftMs > 0 || state === 'paused' || state === 'suspended'
  }

  override get isKilled(): boolean {
    this.#hasEnded ||= !this.os.isAlive
    return this.#hasEnded
  }

  override kill(): void {
    this.#hasEnded = true
    this.death.resolve()
  }

  override after(delayMs: number, action: () => void): void {
    super.after(delayMs, () => {
      try {
        action()
      } catch (error) {
        if (this.onUncaught === undefined) throw error
        this.onUncaught(error)
      }
    })
  }

  emitExit(): void {
    const { wait } = Atomics
    this.isExiting = true
    // A hook blocks until the node's thread has answered. That takes virtual time, in which this thread is stalled.
    Atomics.wait = () => 'ok'
    try {
      for (const hook of this.exitHooks) this.run(hook)
    } finally {
      Atomics.wait = wait
    }
  }
}

/** What the threads share: the process id, by which the registers on this machine tell whether they are dead. */
export class OsProcess {
  readonly clock: Clock
  readonly node: WorldNode
  readonly #registers: World['registers']
  #own: ReturnType<World['registers']['of']>

  constructor({ registers }: World, clock: Clock, node: WorldNode) {
    this.clock = clock
    this.node = node
    this.#registers = registers
    this.#own = registers.of(node)
  }

  /** False once a fault has killed the node, and so the whole process. */
  get isAlive(): boolean {
    return this.#registers.of(this.node) === this.#own
  }

  /** Runs a step that crashes the node. Its sockets close, but the process id stays in use. */
  outlive(endNode: () => void): void {
    const { pid } = this.#own.host
    endNode()
    this.#own = this.#registers.of(this.node)
    Object.assign(this.#own.host, { pid })
  }

  /** Frees the process id, unless the world runs a node with it. */
  end(): void {
    if (this.isAlive && this.node.state === 'down') this.#registers.noteEnd(this.node, 'crash')
  }
}

/** The program's handle for the node's thread. */
export class NodeWorker extends EventEmitter {
  readonly port: MessagePort
  readonly thread: ReplicaThread

  constructor(port: MessagePort, { program, os, pid }: ReplicaThread) {
    super()
    this.port = port
    this.thread = new ReplicaThread(program, os)
    this.thread.pid = pid
    port.owner = this.thread
  }

  async terminate(): Promise<void> {
    this.thread.kill()
  }
}

export function startWorker(port: MessagePort): NodeWorker {
  const main = currentProcess() as ReplicaThread
  const worker = new NodeWorker(port, main)
  main.onWorker?.(worker)
  return worker
}

export function atExit(hook: () => void): () => void {
  const { exitHooks } = currentProcess() as ReplicaThread
  exitHooks.add(hook)
  return () => void exitHooks.delete(hook)
}
