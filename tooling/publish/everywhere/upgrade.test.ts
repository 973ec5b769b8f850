/** Three nodes go from 57f3d7ca over the bridge to this release, node by node, while programs use them. */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type * as Client from '@holdfast/client'
import { afterAll, expect, test } from 'vitest'
import { type Consumer, createConsumer, createRelease } from '../consumer.ts'

const last = await createRelease('57f3d7ca')
const bridge = await createRelease('530baf7b')
const next = await createConsumer(['@holdfast/cli', '@holdfast/client'])
const clientOf = ({ folder }: Consumer): typeof Client =>
  createRequire(`${folder}/`)('@holdfast/client')
const { connect } = clientOf(next)

/** Below the ports that the system gives to outgoing connections. */
const firstPort = randomInt(20_000, 30_000)
const ports = [firstPort, firstPort + 1, firstPort + 2]
const addressOf = (port: number): string => `ws://127.0.0.1:${port}`
const access = { token: 'a-token-for-the-clients', patienceMs: 60_000 }
const nodes = new Map<number, ChildProcess>()

afterAll(async () => {
  for (const node of nodes.values()) node.kill('SIGKILL')
  await Promise.all([last.remove(), bridge.remove(), next.remove()])
})

/** Resolves when the node is in an active view with both others. */
async function start(port: number, { folder }: Consumer): Promise<void> {
  const env = {
    HOLDFAST_NAME: `n${port}`,
    HOLDFAST_PORT: String(port),
    HOLDFAST_PEERS: ports.map((each) => `n${each}=${addressOf(each)}`).join(),
    HOLDFAST_DATA_DIR: join(next.folder, `data-${port}`),
    HOLDFAST_CLIENT_TOKEN: access.token,
    HOLDFAST_PEER_TOKEN: 'a-token-for-the-nodes',
  }
  const words = [join(folder, 'node_modules/.bin/holdfast'), 'node', '--end-with-stdin']
  nodes.set(port, spawn(process.execPath, words, { env, stdio: ['pipe', 'ignore', 'ignore'] }))
  await using cluster = await connect(addressOf(port), access)
  const whole = { state: 'member', active: true, members: { length: ports.length } }
  await expect.poll(() => cluster.status(), { timeout: 300_000 }).toMatchObject(whole)
}

async function restart(port: number, release: Consumer): Promise<void> {
  const node = nodes.get(port) as ChildProcess
  node.kill('SIGTERM')
  expect(await once(node, 'exit')).toEqual([0, null])
  await start(port, release)
}

const store = { token: 0n, writes: 0, faults: [] as string[] }

/** Writes again and again, under a lock that all programs want. */
async function write(space: Client.Lockspace, end: AbortSignal): Promise<void> {
  const work = async ({ token = 0n }: Client.Lock): Promise<void> => {
    if (token <= store.token) throw new Error('the token did not rise')
    store.token = token
    await delay(2)
    if (token !== store.token) throw new Error('two programs had the lock')
    store.writes += 1
  }
  while (!end.aborted && store.faults.length === 0) {
    await space.request('shared', work).catch((error) => store.faults.push(String(error)))
  }
}

/** Restarts the nodes in turn, while programs with this client hold a lock each, and write. */
async function upgrade(release: Consumer, client: typeof Client): Promise<void> {
  const lists = ports.map((_, at) => [...ports.slice(at), ...ports.slice(0, at)].map(addressOf))
  const clusters = await Promise.all(lists.map((addresses) => client.connect(addresses, access)))
  const spaces = clusters.map((cluster) => cluster.lockspace('upgrade'))
  const held = await Promise.all(spaces.map((space, at) => space.acquire(`held-${at}`)))
  const end = new AbortController()
  const writing = spaces.map((space) => write(space, end.signal))
  for (const port of ports) {
    await restart(port, release)
    const { writes } = store
    await delay(2_000)
    expect(store.faults).toEqual([])
    expect(store.writes).toBeGreaterThan(writes)
    expect(held.map((lock) => lock.held)).toEqual([true, true, true])
    expect(await spaces[1]?.tryAcquire('held-0')).toBeUndefined()
  }
  end.abort()
  await Promise.all(writing)
  await Promise.all(clusters.map((cluster) => cluster.close()))
}

test('an upgrade over the bridge costs no held lock and fails no call', async () => {
  await Promise.all(ports.map((port) => start(port, last)))
  await upgrade(bridge, clientOf(last))
  await upgrade(next, clientOf(next))
  console.info(`${store.writes} writes`)
})
