import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { type ConnectOptions, connect } from '@holdfast/client'
import { afterAll, beforeEach } from 'vitest'
import type { Access } from '../../src/access/access.ts'
import { findFreePorts } from '../../src/processes/free-ports.ts'
import { LocalCluster, type LogLine, type NodeProcess } from '../../src/processes/local-cluster.ts'
import { command, type Running, SOURCE, watch } from './running.ts'

export interface PlayOptions {
  readonly nodes: number
  /** `wan` for tests of no failover: a busy machine may starve a node for longer than the default allows. */
  readonly timing?: 'default' | 'wan'
  /** Further flags of each node. */
  readonly flags?: readonly string[]
  /** Only so many members start at once. The last node is a witness with most votes, so any members may die. */
  readonly founders?: number
}

export type PlayCluster = Awaited<ReturnType<typeof launchPlayCluster>>

/** Starts a cluster of real processes for one test file. Commands in this process find it, too. */
export async function startPlayCluster(options: PlayOptions) {
  const cluster = await launchPlayCluster(options)
  Object.assign(process.env, cluster.variables)
  beforeEach(({ onTestFailed }) =>
    onTestFailed(() => {
      for (const { level, time, node, message } of cluster.log)
        if (level !== 'info') console.error(time, node, message)
    }),
  )
  afterAll(() => cluster[Symbol.asyncDispose]())
  return cluster
}

/** Starts a cluster of real processes that the caller ends. */
export async function launchPlayCluster(options: PlayOptions) {
  const { nodes, flags = [], founders, timing = 'default' } = options
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-play-'))
  // Test files run side by side: each begins its search somewhere else. From 32,768 on, the system gives ports to
  // outgoing connections, and one of them could take the port of a node that a test has killed.
  const ports = await findFreePorts(10_000 + (randomBytes(2).readUInt16BE() % 22_000), nodes)
  const moreFlags: string[] = []
  const local = new LocalCluster({
    command,
    runtimeFlags: [SOURCE],
    cluster: 'play',
    ports,
    folder,
    timing,
    moreFlags,
    // Otherwise each killed program or restart costs a test 10 s. A flag overrides this.
    moreVariables: { HOLDFAST_SESSION_TIMEOUT_MS: '0' },
  })
  const { names, clientToken, children } = local
  const addressOf = (name: string): string => local.addressOf(name)
  const members = names.slice(0, founders)
  const addresses = members.map(addressOf)
  const witness = founders === undefined ? undefined : `n${nodes}`
  const roleOf = (name: string): readonly string[] => {
    if (witness === undefined) return []
    // With an even total, the cluster would change its voters in a further view.
    const votes = members.length + 1
    const peers = [
      `${witness}*${votes}=${addressOf(witness)}`,
      ...members.map((one) => `${one}=${addressOf(one)}`),
    ]
    const later = name === witness ? ['--witness', `--votes=${votes}`] : ['--join', '--votes=0']
    return [`--peers=${peers.join()}`, '--voters-max=7', ...(members.includes(name) ? [] : later)]
  }
  const started = new Map<string, NodeProcess>()
  const log: LogLine[] = []
  const variables = {
    HOLDFAST_ADDRESS: addresses.join(','),
    HOLDFAST_CLUSTER: 'play',
    HOLDFAST_CLIENT_TOKEN: clientToken,
  }

  const spawned = (
    args: readonly string[],
    more: NodeJS.ProcessEnv = {},
    file = process.execPath,
  ): Running => {
    const child = spawn(file, args, {
      env: { ...process.env, ...variables, ...more },
      stdio: ['pipe', 'pipe', 'pipe'],
    })
    children.add(child)
    return watch(child)
  }

  async function statusOf(name: string) {
    await using one = await connect(addressOf(name), { cluster: 'play', token: clientToken })
    return await one.status()
  }

  const cluster = {
    /** Where a node keeps its state. */
    dataDir: (name: string) => local.folderOf(name),
    variables,
    addresses,
    addressOf,
    /** The members, for a test that changes them. */
    members,
    /** What a command is told by its environment. */
    access: { addresses, cluster: 'play', token: clientToken } satisfies Access,
    /** What `connect` needs beside an address. */
    login: { cluster: 'play', token: clientToken },
    nodes: started,
    /** The lines of the logs of all nodes. */
    log,
    startNode(name: string): NodeProcess {
      moreFlags.splice(0, moreFlags.length, ...flags, ...roleOf(name))
      const node = local.start(name, (news) => void log.push(news))
      started.set(name, node)
      void node.gone.then((how) => {
        if (!/^exit code [^0]/.test(how)) return
        const error = log.findLast((line) => line.node === name && line.level === 'error')
        console.error(`${name} has ended by itself: ${how}`, error)
      })
      return node
    },
    /** Sends a signal to a node. Resolves with the way its process ended. */
    async endNode(name: string | undefined, signal: NodeJS.Signals): Promise<string | undefined> {
      const node = started.get(name ?? '')
      node?.kill(signal)
      return await node?.gone
    },
    /** Ends a node, and starts it again. Resolves when all nodes have gathered, with the way that it ended. */
    async restartNode(name: string, signal: NodeJS.Signals): Promise<string | undefined> {
      const how = await cluster.endNode(name, signal)
      cluster.startNode(name)
      await cluster.gathered(names)
      return how
    },
    /** Runs the `holdfast` command against the cluster. */
    holdfast: (args: readonly string[], more?: NodeJS.ProcessEnv) =>
      spawned([SOURCE, command, ...args], more),
    /** Runs another program with the environment that the command would have. */
    spawn: (file: string, args: readonly string[]) => spawned(args, {}, file),
    /** Runs a fixture of this folder, in the same way. */
    script: (file: URL, args: readonly string[], more?: NodeJS.ProcessEnv) =>
      spawned([SOURCE, fileURLToPath(file), ...args], more),
    connect: (index = 0, options: ConnectOptions = {}) =>
      connect([...addresses.slice(index), ...addresses.slice(0, index)], {
        cluster: 'play',
        token: clientToken,
        ...options,
      }),
    /** Resolves when these nodes are exactly the members of an active view, and all say so. */
    async gathered(expected: readonly string[]): Promise<void> {
      for (;;) {
        const statuses = await Promise.all(
          expected.map((name) => statusOf(name).catch(() => undefined)),
        )
        const [first] = statuses
        const isOne = statuses.every((status) => status?.active && status.epoch === first?.epoch)
        const found = first?.members.map(({ node }) => node).toSorted()
        if (isOne && found?.join() === expected.toSorted().join()) return
        await delay(200)
      }
    },
    async [Symbol.asyncDispose](): Promise<void> {
      await children.endAll()
      await rm(folder, { recursive: true, force: true })
    },
  }
  for (const name of witness === undefined ? members : [witness, ...members])
    cluster.startNode(name)
  await cluster.gathered(members)
  return cluster
}
