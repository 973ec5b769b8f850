import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect, type LockReport, type NodeStatus } from '@holdfast/client'
import { LocalCluster } from '../processes/local-cluster.ts'
import type { Ledger } from './ledger.ts'
import { STORY_CLUSTER, STORY_LOCK, STORY_SPACE } from './worker.ts'
import type { WorkerEvent } from './worker-messages.ts'
import { startWorkerProcess, type WorkerProcess } from './worker-process.ts'

export interface DemoProcessesOptions {
  /** The file of the `holdfast` command. */
  readonly command: string
  readonly folder: string
  readonly file: string
  readonly ports: readonly number[]
  readonly ledger: Ledger
}

/** The node and worker processes of `holdfast demo`. */
export class DemoProcesses {
  /** The shared file. */
  readonly file: string
  readonly nodes: LocalCluster
  readonly workers: Map<string, WorkerProcess> = new Map()
  /** Resolves with the fencing token once a worker has executed the `hold` command. */
  readonly holding: PromiseWithResolvers<string> = Promise.withResolvers()
  readonly #options: DemoProcessesOptions

  constructor(options: DemoProcessesOptions) {
    this.#options = options
    this.file = options.file
    const { command, folder, ports } = options
    this.nodes = new LocalCluster({ command, cluster: STORY_CLUSTER, folder, ports })
  }

  get liveNodes(): readonly string[] {
    return this.nodes.names.filter((name) => this.nodes.running.has(name))
  }

  startWorker(name: string, role: 'writer' | 'reader'): WorkerProcess {
    const { command, file } = this.#options
    const { names, clientToken, children } = this.nodes
    // Each worker begins with another node, so that all nodes have holders of the lock.
    const shift = this.workers.size % names.length
    const order = [...names.slice(shift), ...names.slice(0, shift)]
    const worker = startWorkerProcess({
      command,
      name,
      role,
      file,
      addresses: order.map((node) => this.nodes.addressOf(node)),
      clientToken,
      children,
      onEvent: (event) => this.#onEvent(name, event),
    })
    this.workers.set(name, worker)
    void worker.gone.then(() => this.workers.delete(name))
    return worker
  }

  /** The state of the cluster as a node sees it; `undefined` while that node does not answer. */
  status(name: string): Promise<NodeStatus | undefined> {
    return this.#ask(name, (cluster) => cluster.status())
  }

  /** The node that masters the lock of the story. */
  async findMaster(): Promise<string | undefined> {
    for (const name of this.liveNodes) {
      const locks = await this.#ask(name, (cluster) => cluster.locks())
      const found = locks?.find(isStoryLock)
      if (found !== undefined) return found.master
    }
    return undefined
  }

  #onEvent(name: string, event: WorkerEvent): void {
    const { ledger } = this.#options
    if (event.kind === 'wrote') ledger.wrote(event.line, performance.now())
    if (event.kind === 'read') ledger.read()
    if (event.kind === 'fault') ledger.fault(`${name}: ${event.sentence}`)
    if (event.kind === 'holding') this.holding.resolve(event.token)
  }

  async #ask<Answer>(
    name: string,
    question: (cluster: Cluster) => Promise<Answer>,
  ): Promise<Answer | undefined> {
    try {
      const access = {
        cluster: STORY_CLUSTER,
        token: this.nodes.clientToken,
        name: 'story',
        patienceMs: 0,
      }
      await using cluster = await connect(this.nodes.addressOf(name), access)
      return await question(cluster)
    } catch {
      // A killed node gives no answer, and so does one that does not listen yet. The caller asks again.
      return undefined
    }
  }
}

function isStoryLock({ resource }: LockReport): boolean {
  return resource.space === STORY_SPACE && resource.name === STORY_LOCK
}

/** Polls until `ask` returns a value. Rejects on timeout, naming `what`. */
export async function until<Answer>(
  what: string,
  limitMs: number,
  ask: () => Promise<Answer | undefined>,
): Promise<Answer> {
  const end = performance.now() + limitMs
  while (performance.now() < end) {
    const answer = await ask()
    if (answer !== undefined) return answer
    await delay(50)
  }
  throw new Error(`${what} did not happen within ${limitMs / 1_000} s`)
}
