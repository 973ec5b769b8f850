/** Three nodes go from an earlier release to this one, node by node, while programs use them. */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type * as Client from '@holdfast/client'
import { afterAll, afterEach, expect, onTestFinished, test } from 'vitest'
import { type Consumer, createConsumer, createRelease } from '../consumer.ts'
import { CHECKOUT } from '../pack/root-package.mjs'
import { versionOf } from '../release/versions.ts'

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

const store = { token: 0n, writes: 0, faults: [] as string[] }

afterEach(async () => {
  const running = [...nodes.values()].filter((node) => node.kill('SIGKILL'))
  await Promise.all(running.map((node) => once(node, 'exit')))
  await rm(join(next.folder, 'data'), { recursive: true, force: true })
  Object.assign(store, { token: 0n, writes: 0, faults: [] })
})
afterAll(() => next.remove())

async function earlier(commit: string): Promise<Consumer> {
  const release = await createRelease(commit)
  onTestFinished(() => release.remove())
  return release
}

/** Resolves when the node is in an active view with both others. */
async function start(port: number, { folder }: Consumer): Promise<void> {
  const env = {
    HOLDFAST_NAME: `n${port}`,
    HOLDFAST_PORT: String(port),
    HOLDFAST_PEERS: ports.map((each) => `n${each}=${addressOf(each)}`).join(),
    HOLDFAST_DATA_DIR: join(next.folder, `data/${port}`),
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

/** The last column of `holdfast members`, in the order of the ports. */
async function releasesShown(): Promise<readonly (string | undefined)[]> {
  const words = ['node_modules/.bin/holdfast', 'members', '--address', addressOf(firstPort)]
  const table = await next.run(process.execPath, words, { HOLDFAST_CLIENT_TOKEN: access.token })
  return ports.map((port) => new RegExp(`^n${port}#.* (\\S+)$`, 'm').exec(table)?.[1])
}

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
    const isNew = (each: number): boolean => release === next && each <= port
    const releases = ports.map((each) => (isNew(each) ? versionOf(CHECKOUT) : '0.1.0'))
    await expect.poll(() => releasesShown(), { timeout: 60_000 }).toEqual(releases)
  }
  end.abort()
  await Promise.all(writing)
  expect(store.faults).toEqual([])
  await Promise.all(clusters.map((cluster) => cluster.close()))
}

test('an upgrade from 57f3d7ca over the bridge costs no held lock and fails no call', async () => {
  const [old, bridge] = [await earlier('57f3d7ca'), await earlier('530baf7b')]
  await Promise.all(ports.map((port) => start(port, old)))
  await upgrade(bridge, clientOf(old))
  await upgrade(next, clientOf(next))
  // The oldest client that the changelog names. It cannot fail over, so it comes after the restarts.
  const oldest = await clientOf(old).connect(addressOf(firstPort), access)
  const lock = await oldest.lockspace('upgrade').acquire('shared')
  expect(lock.token).toBeGreaterThan(store.token)
  await oldest.close()
  console.info(`${store.writes} writes`)
})

test('an upgrade from 290adb28 costs its clients no held lock and fails no call', async () => {
  const old = await earlier('290adb28')
  await Promise.all(ports.map((port) => start(port, old)))
  await upgrade(next, clientOf(old))
  console.info(`${store.writes} writes`)
})
