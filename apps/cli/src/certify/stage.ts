/** A real test cluster (stage): three node processes on loopback, plus agents, in a temporary directory. */
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { extname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Cluster, LockReport } from '@holdfast/client'
import { startGuard } from '../processes/guard.ts'
import { listProcesses } from '../processes/process-list.ts'
import { RUNTIME_FLAGS } from '../processes/root.ts'
import { signalEach } from '../processes/tree-search.ts'
import {
  type AgentRoute,
  Agents,
  type ChildAgents,
  type Route,
  type SocketAgent,
} from './agents.ts'
import { type StageNode, StageNodes } from './stage-nodes.ts'
import { until } from './until.ts'

/** The options of `startStage`. */
export interface StageOptions {
  /** Further flags of each node, such as `--access-file`. */
  readonly nodeFlags?: readonly string[]
  /** Aborts the start, and each later wait of the stage. */
  readonly signal?: AbortSignal
}

/** A cluster that a test may break. Its `env`, `holdfast` and `pids` are for programs that start their own agent. */
export interface Stage extends ChildAgents, AsyncDisposable {
  /** A temporary directory, removed when the stage closes. */
  readonly folder: string
  /** The token of clients, with all rights. */
  readonly token: string
  /** `n1`, `n2` and `n3`. */
  readonly nodes: readonly StageNode[]
  /** An operator's session. It fails over when its node fails. */
  readonly cluster: Cluster
  /** The node of that name. */
  node(name: string): StageNode
  /** Continues the stopped nodes, and starts the dead ones. Resolves when all are members. */
  whole(): Promise<void>
  /** Starts an agent on a new socket. Resolves when it listens. */
  startAgent(route?: AgentRoute): Promise<SocketAgent>
  /** Another environment for programs that start their own agent, with its own list of pids. */
  childAgents(route?: Route): ChildAgents
  /** The locks and requests of that name, in all lockspaces. Resolves when there are at least `count`, by default 1. */
  locks(name: string, count?: number): Promise<readonly LockReport[]>
  /**
   * Kills every process started with one of the stage's environments, and removes its directory. Idempotent.
   */
  close(): Promise<void>
}

const COMMAND = fileURLToPath(new URL(`../main${extname(import.meta.url)}`, import.meta.url))
const NODE_FLAGS = ['--http-port', '0']

/**
 * Starts three nodes, and resolves when they can grant. The stage has its own ports and tokens, and reads none of the user's
 * settings. Its processes end with it, on Linux also when this process is killed.
 */
export async function startStage({ nodeFlags = [], signal }: StageOptions = {}): Promise<Stage> {
  const closing = new AbortController()
  const ended = AbortSignal.any([closing.signal, ...(signal ? [signal] : [])])
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-stage-'))
  const mark = randomBytes(12).toString('hex')
  const moreVariables = { CERTIFY_STAGE: mark }
  const guard = startGuard(mark)
  let nodes: StageNodes | undefined
  let cluster: Cluster | undefined
  const close = async (): Promise<void> => {
    closing.abort(new Error('the stage is closed'))
    for (const node of nodes?.local.running.values() ?? []) node.kill('SIGCONT')
    // On graceful shutdown a node removes the token file that it wrote for local clients.
    await Promise.all([cluster?.close(), nodes?.local.end()])
    killMarked(mark)
    guard.end()
    await rm(folder, { recursive: true, force: true, maxRetries: 3 })
  }
  try {
    await guard.ready
    const launch = { command: COMMAND, runtimeFlags: RUNTIME_FLAGS, folder, moreVariables }
    nodes = await StageNodes.start({ ...launch, moreFlags: [...NODE_FLAGS, ...nodeFlags] }, ended)
    await nodes.agreed()
    // Agents try the first node first, so in reverse order the operator rarely loses its node with them.
    cluster = await nodes.connect(nodes.local.names.toReversed(), 60_000)
    const argv = [process.execPath, ...RUNTIME_FLAGS, COMMAND]
    const agents = new Agents({ local: nodes.local, folder, argv, moreVariables })
    return {
      ...partsOf(nodes, agents, cluster, ended),
      folder,
      close,
      [Symbol.asyncDispose]: close,
    }
  } catch (error) {
    await close()
    throw error
  }
}

function partsOf(
  nodes: StageNodes,
  agents: Agents,
  cluster: Cluster,
  ended: AbortSignal,
): Omit<Stage, 'folder' | 'close' | typeof Symbol.asyncDispose> {
  return {
    ...agents.children({}),
    cluster,
    token: nodes.local.clientToken,
    nodes: nodes.local.names.map((name) => nodes.node(name)),
    node: (name) => nodes.node(name),
    whole: () => nodes.whole(),
    async startAgent(route = {}) {
      ended.throwIfAborted()
      return await agents.start(route)
    },
    childAgents: (route = {}) => agents.children(route),
    locks(name, count = 1) {
      const ask = async (): Promise<readonly LockReport[] | undefined> => {
        const found: LockReport[] = []
        for await (const lock of cluster.locks({}))
          if (lock.resource.name === name) found.push(lock)
        return found.length >= count ? found : undefined
      }
      return until(`the call number ${count} for ${name}`, ask, ended)
    },
  }
}

/** Scans twice, because a process may spawn another in between. */
function killMarked(mark: string): void {
  for (let round = 0; round < 2; round += 1) {
    const marked = listProcesses().filter(({ isMarked }) => isMarked(mark))
    signalEach(
      marked.map(({ pid }) => pid),
      'SIGKILL',
    )
  }
}
