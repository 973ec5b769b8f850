import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { type Children, trackChildren } from './children.ts'

/** How long nodes may take to exit before they are killed, in ms. */
const SHUTDOWN_MS = 2_000

/** A line of a node's log. */
export interface LogLine {
  readonly event: string
  readonly level: string
  readonly [field: string]: unknown
}

export interface LocalClusterOptions {
  /** The file of the `holdfast` command. */
  readonly command: string
  readonly cluster: string
  /** One port for each node. The nodes are called `n1`, `n2` and so on. */
  readonly ports: readonly number[]
  /** The parent of each node's data directory. */
  readonly folder: string
  /** The timing of the nodes. Default: that of their cluster. */
  readonly timing?: string | undefined
  /** Flags of Node.js itself. Default: those of this process. */
  readonly runtimeFlags?: readonly string[]
  /** Further flags of each node. */
  readonly moreFlags?: readonly string[]
  /** Further variables of each node. */
  readonly moreVariables?: NodeJS.ProcessEnv
}

/** A node in a process of its own. */
export interface NodeProcess {
  readonly name: string
  readonly address: string
  readonly pid: number | undefined
  /** Resolves with a description of how the process exited. */
  readonly gone: Promise<string>
  kill(signal: NodeJS.Signals): void
  /** Closes its standard input, so that it exits as if its parent had died. */
  end(): void
}

/** A cluster on this machine, for development and demonstrations. */
export class LocalCluster {
  readonly names: readonly string[]
  readonly clientToken: string = randomBytes(16).toString('hex')
  /** The processes that end with the cluster. */
  readonly children: Children = trackChildren()
  readonly running: Map<string, NodeProcess> = new Map()
  readonly #options: LocalClusterOptions
  readonly #peerToken = randomBytes(16).toString('hex')

  constructor(options: LocalClusterOptions) {
    this.#options = options
    this.names = options.ports.map((_, index) => `n${index + 1}`)
  }

  addressOf(name: string): string {
    return `ws://127.0.0.1:${this.#portOf(name)}`
  }

  folderOf(name: string): string {
    return join(this.#options.folder, name)
  }

  start(name: string, onLogLine: (logLine: LogLine) => void = () => undefined): NodeProcess {
    const { command, runtimeFlags = process.execArgv } = this.#options
    const args = [...runtimeFlags, command, 'node', ...this.#flagsOf(name)]
    // The node has a process group of its own, so that only the parent handles a Ctrl-C at the terminal.
    const child = spawn(process.execPath, args, { detached: true, env: this.#environment() })
    this.children.add(child)
    // The pipe breaks when the node is killed. The event `exit` reports that.
    child.stdin.on('error', () => undefined)
    const lastError = readLog(child, onLogLine)
    const node: NodeProcess = {
      name,
      address: this.addressOf(name),
      pid: child.pid,
      gone: new Promise((resolve) => {
        child.once('error', (error) => resolve(error.message))
        child.once('exit', (code, signal) => resolve(signal ?? `exit code ${code}${lastError()}`))
      }),
      kill: (signal) => void child.kill(signal),
      end: () => void child.stdin.end(),
    }
    this.running.set(name, node)
    void node.gone.then(() => {
      if (this.running.get(name) === node) this.running.delete(name)
    })
    return node
  }

  /**
   * Stops every process. The nodes stop together without leaving the cluster, so it can restart from the same
   * data.
   */
  async end(): Promise<void> {
    for (const node of this.running.values()) node.end()
    const gone = [...this.running.values()].map((node) => node.gone)
    await Promise.race([Promise.all(gone), delay(SHUTDOWN_MS, undefined, { ref: false })])
    await this.children.endAll()
  }

  #portOf(name: string): number {
    return this.#options.ports[this.names.indexOf(name)] ?? 0
  }

  #flagsOf(name: string): readonly string[] {
    const { cluster, timing, moreFlags = [] } = this.#options
    const others = this.names.filter((other) => other !== name)
    const peers = others.map((other) => `${other}=${this.addressOf(other)}`).join(',')
    return [
      ['--name', name],
      ['--cluster', cluster],
      ['--port', String(this.#portOf(name))],
      ['--data-dir', this.folderOf(name)],
      timing === undefined ? [] : ['--timing', timing],
      peers === '' ? [] : ['--peers', peers],
      ['--quick-start'],
      ['--log', 'json'],
      ['--end-with-stdin'],
      moreFlags,
    ].flat()
  }

  #environment(): NodeJS.ProcessEnv {
    const inherited = Object.entries(process.env).filter(([key]) => !key.startsWith('HOLDFAST_'))
    return {
      ...Object.fromEntries(inherited),
      ...this.#options.moreVariables,
      // The tokens are variables, because every user of the machine can read the flags of a process.
      HOLDFAST_CLIENT_TOKEN: this.clientToken,
      HOLDFAST_PEER_TOKEN: this.#peerToken,
    }
  }
}

/**
 * Reads the log. The returned function gives the tail of standard error, which explains why a node did not
 * start.
 */
function readLog(child: ChildProcess, onLogLine: (logLine: LogLine) => void): () => string {
  let errorText = ''
  child.stderr?.on('data', (chunk: Buffer) => {
    errorText = `${errorText}${chunk.toString('utf8')}`.slice(-2_000)
  })
  if (child.stdout !== null) {
    createInterface({ input: child.stdout }).on('line', (line) => {
      const logLine = parseLogLine(line)
      if (logLine !== undefined) onLogLine(logLine)
    })
  }
  return () => (errorText === '' ? '' : `: ${errorText.trim()}`)
}

function parseLogLine(line: string): LogLine | undefined {
  try {
    return JSON.parse(line) as LogLine
  } catch {
    return undefined
  }
}
