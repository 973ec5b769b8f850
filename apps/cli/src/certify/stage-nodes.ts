/** The three node processes of a test cluster (`Stage`). */
import { randomInt } from 'node:crypto'
import { type Cluster, connect, type NodeStatus } from '@holdfast/client'
import { findFreePorts } from '../processes/free-ports.ts'
import { LocalCluster, type LocalClusterOptions } from '../processes/local-cluster.ts'
import { until } from './until.ts'

/** A daemon of the stage. */
export interface StageNode {
  /** `n1`, `n2` or `n3`. */
  readonly name: string
  /** The address stays the same after a restart. */
  readonly address: string
  /** The current pid; `undefined` while the node is down. */
  readonly pid: number | undefined
  /** Sends SIGKILL. Resolves when the process is gone. */
  kill(): Promise<void>
  /** Sends SIGSTOP. */
  stop(): void
  /** Sends SIGCONT. `Stage.whole` waits until the node is a member again. */
  continue(): void
  /** Starts the node if it is dead. Resolves when it is a member again. */
  start(): Promise<void>
  /** Shuts the node down gracefully and restarts it. Resolves when it is a member again. */
  restart(): Promise<void>
}

export const CLUSTER = 'holdfast'
const NODES = 3
/** Below the ephemeral range, so that a restarted node finds its port still free. */
const PORTS = { from: 10_000, to: 32_000 }
const ATTEMPTS = 3

type Options = Omit<LocalClusterOptions, 'cluster' | 'ports'>

export class StageNodes {
  readonly local: LocalCluster
  readonly #signal: AbortSignal
  /** Only these are dialled. Any other node's port may belong to an unrelated process. */
  readonly #listening = new Set<string>()
  readonly #stopped = new Set<string>()

  private constructor(local: LocalCluster, signal: AbortSignal) {
    this.local = local
    this.#signal = signal
  }

  /** Resolves when all nodes listen. Another program may take a port first, so it tries several. */
  static async start(options: Options, signal: AbortSignal): Promise<StageNodes> {
    for (let attempt = 1; ; attempt += 1) {
      const ports = await findFreePorts(randomInt(PORTS.from, PORTS.to), NODES)
      const folder = `${options.folder}/nodes-${attempt}`
      const local = new LocalCluster({ ...options, folder, ports, cluster: CLUSTER })
      const nodes = new StageNodes(local, signal)
      try {
        await Promise.all(local.names.map((name) => nodes.#launch(name)))
        return nodes
      } catch (error) {
        await local.children.endAll()
        if (attempt === ATTEMPTS || signal.aborted) throw error
      }
    }
  }

  node(name: string): StageNode {
    const { running, names } = this.local
    if (!names.includes(name)) throw new TypeError(`no node ${name}: use ${names.join(', ')}`)
    const end = async (signal: NodeJS.Signals): Promise<void> => {
      const node = running.get(name)
      node?.kill(signal)
      await node?.gone
    }
    const start = async (): Promise<void> => {
      if (!running.has(name)) await this.#launch(name)
      await this.agreed()
    }
    return {
      name,
      address: this.local.addressOf(name),
      get pid() {
        return running.get(name)?.pid
      },
      kill: () => end('SIGKILL'),
      stop: () => {
        this.#stopped.add(name)
        running.get(name)?.kill('SIGSTOP')
      },
      continue: () => this.#continue(name),
      start,
      restart: () => end('SIGTERM').then(start),
    }
  }

  async whole(): Promise<void> {
    const { names, running } = this.local
    for (const name of names) this.#continue(name)
    await Promise.all(names.filter((name) => !running.has(name)).map((name) => this.#launch(name)))
    await this.agreed()
  }

  /** Resolves when the nodes that run are the members of one active view. */
  async agreed(): Promise<void> {
    const ask = async (): Promise<true | undefined> => {
      const names = [...this.#listening].filter((name) => !this.#stopped.has(name)).toSorted()
      // A minority agrees on nothing, and must not keep the caller from starting the next node.
      if (names.length * 2 < NODES) return true
      const all = await Promise.all(names.map((name) => this.#statusOf(name)))
      const agrees = ({ state, active, epoch, members, trouble }: NodeStatus): boolean => {
        const theirs = members.map(({ node }) => node).toSorted()
        const serves = state === 'member' && active && trouble === undefined
        return serves && epoch === all[0]?.epoch && theirs.join() === names.join()
      }
      return all.every(agrees) || undefined
    }
    await until('the agreement of the nodes', ask, this.#signal)
  }

  /** An operator's session. It reads no variable and no file. */
  connect(names: readonly string[], patienceMs: number): Promise<Cluster> {
    const addresses = names.map((name) => this.local.addressOf(name))
    const access = { cluster: CLUSTER, token: this.local.clientToken, name: 'stage' }
    return connect(addresses, { ...access, patienceMs, follow: false, signal: this.#signal })
  }

  #continue(name: string): void {
    if (this.#stopped.delete(name)) this.local.running.get(name)?.kill('SIGCONT')
  }

  async #statusOf(name: string): Promise<NodeStatus> {
    await using cluster = await this.connect([name], 0)
    return await cluster.status()
  }

  #launch(name: string): Promise<void> {
    this.#signal.throwIfAborted()
    return new Promise((resolve, reject) => {
      let lastError = ''
      const node = this.local.start(name, ({ event, level, message }) => {
        if (level === 'error') lastError = `: ${message}`
        if (event !== 'started') return
        this.#listening.add(name)
        resolve()
      })
      void node.gone.then((how) => {
        this.#listening.delete(name)
        this.#stopped.delete(name)
        reject(new Error(`the node ${name} did not start (${how})${lastError}`))
      })
    })
  }
}
