/** A cluster as operators run it: each node is the built command `holdfast node`. */
import { execFileSync, spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect } from '@holdfast/client'
import getPort, { portNumbers } from 'get-port'
import { ROOT } from '../measure/root.ts'
import type { TransportName } from '../measure/row.ts'
import { makeTempDir, removeTempDir } from '../peers/temp-dir.ts'
import { CLIENT_TOKEN, PEER_TOKEN } from './tokens.ts'

export interface Daemons extends AsyncDisposable {
  readonly pids: readonly number[]
  /** The address of each node, for clients. */
  readonly addresses: readonly string[]
  /** Opens a session at the node with this index. The session ends with the nodes. */
  connect(index: number): Promise<Cluster>
  /** The same for a program that stays at this node, as one behind a balancer does. */
  connectOnly(index: number): Promise<Cluster>
  /** Stops the node gracefully, and starts a new process for it. */
  restart(index: number): Promise<void>
}

interface DaemonOptions {
  readonly transport: TransportName
  /** One for each node. Default: three nodes of weight 1. */
  readonly weights?: readonly number[]
  readonly timing?: string
}

/** Further nodes join the cluster of these. */
const FOUNDERS = 3

let isBuilt = false

/** Resolves when every node has its share of the names. With `unix` the nodes reach each other over TCP. */
export async function startDaemons({
  transport,
  weights = [1, 1, 1],
  timing,
}: DaemonOptions): Promise<Daemons> {
  build()
  await using parts = new AsyncDisposableStack()
  const folder = parts.adopt(makeTempDir(), removeTempDir)
  const ports = await freePorts(weights.length)
  const urls = ports.map((port) => `${transport === 'ws' ? 'ws' : 'tcp'}://127.0.0.1:${port}`)
  const socketOf = (index: number): string => join(folder, `${index}.sock`)
  const start = (index: number): Daemon => {
    const flags = {
      name: `n${index}`,
      port: ports[index],
      weight: weights[index],
      peers: urls.slice(0, FOUNDERS).map((url, at) => `n${at}=${url}`),
      'data-dir': join(folder, `n${index}`),
      'http-port': 0,
      ...(timing && { timing }),
      ...(transport === 'unix' && { 'socket-path': socketOf(index) }),
    }
    return startDaemon(flags, index >= FOUNDERS)
  }
  const running: Daemon[] = []
  parts.defer(async () => void (await Promise.all(running.map((one) => one.stop('SIGKILL')))))
  const addresses = urls.map((url, index) =>
    transport === 'unix' ? `unix:${socketOf(index)}` : url,
  )
  const open = (index: number, follow = true): Promise<Cluster> =>
    connect(addresses[index], { token: CLIENT_TOKEN, patienceMs: 60_000, follow })
  for (const index of ports.keys()) {
    running.push(start(index))
    // Dozens of processes that start at once would starve those that run.
    if (index >= FOUNDERS && index % 3 === 2) await (await open(index, false)).close()
  }
  await Promise.all(
    addresses.map(async (_, index) => untilComplete(await open(index), ports.length)),
  )
  const all = parts.move()
  return {
    get pids() {
      return running.map(({ pid }) => pid)
    },
    async restart(index) {
      await running[index]?.stop('SIGTERM')
      running[index] = start(index)
      await using cluster = await open(index, false)
      await cluster.ready()
    },
    addresses,
    connect: async (index) => all.use(await open(index)),
    connectOnly: async (index) => all.use(await open(index, false)),
    [Symbol.asyncDispose]: () => all.disposeAsync(),
  }
}

/** Below the ephemeral range, so that the system gives no other process the port of a stopped node. */
async function freePorts(count: number): Promise<readonly number[]> {
  const first = randomInt(20_000, 30_000)
  const ports: number[] = []
  while (ports.length < count) ports.push(await getPort({ port: portNumbers(first, 32_000) }))
  return ports
}

/** From its sources a node would also load a compiler. */
export function build(): void {
  const args = ['node_modules/typescript/bin/tsc', '-b', 'tooling/config']
  if (!isBuilt) execFileSync(process.execPath, args, { cwd: ROOT, stdio: ['ignore', 2, 2] })
  isBuilt = true
}

interface Daemon {
  readonly pid: number
  stop(signal: NodeJS.Signals): Promise<unknown>
}

function startDaemon(flags: object, joins: boolean): Daemon {
  const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
  const command = [join(ROOT, 'apps/cli/dist/main.js'), 'node', '--quick-start', '--end-with-stdin']
  const child = spawn(process.execPath, [...command, ...args, ...(joins ? ['--join'] : [])], {
    stdio: ['pipe', 'ignore', 'inherit'],
    env: { ...process.env, HOLDFAST_CLIENT_TOKEN: CLIENT_TOKEN, HOLDFAST_PEER_TOKEN: PEER_TOKEN },
  })
  const gone = once(child, 'exit')
  return {
    pid: child.pid ?? 0,
    stop(signal) {
      child.kill(signal)
      return gone
    },
  }
}

/** A new member gets its names only in its second view, so wait until the view is stable. */
async function untilComplete(given: Cluster, count: number): Promise<void> {
  await using cluster = given
  await cluster.ready()
  for (let before = 0; ; await delay(700)) {
    const { members, active, epoch } = await cluster.status()
    if (members.length === count && active && epoch === before) return
    before = epoch
  }
}
