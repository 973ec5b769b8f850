// @module-tag extended
/** A single-node cluster restarts gracefully, with a real disk and real connections, while programs hold locks. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { type Cluster, type ConnectOptions, connect, type LockReport } from '@holdfast/client'
import { expect, test } from 'vitest'
import { createNode, type Node, type NodeEvent, type NodeOptions } from '../../src/index.ts'
import type { BlockingOrder } from '../support/blocking-program.ts'
import { type NodeProcess, startNodeProcess } from '../support/node-process.ts'

const token = 'a-token-for-clients'
const bytes = Uint8Array.of(1, 2, 3)

/** The starts of one node, on one port and one folder. */
async function machine(limits: NodeOptions['limits'] = {}) {
  const dataDir = await mkdtemp(join(tmpdir(), 'holdfast-restart-'))
  const events: NodeEvent[] = []
  const onEvent = (event: NodeEvent): void => void events.push(event)
  const options = {
    name: 'n1',
    onEvent,
    dataDir,
    clientToken: token,
    limits: { drainMs: 50, ...limits },
  }
  let node: Node = await createNode({ ...options, listen: { port: 0 } })
  const { address } = node
  return {
    address,
    events,
    connect: (more: ConnectOptions = {}): Promise<Cluster> => connect(address, { token, ...more }),
    embedded: (): Promise<Cluster> => node.connect(),
    async stop(): Promise<void> {
      await node.leave()
      await node.close()
    },
    async start(): Promise<void> {
      node = await createNode({ ...options, listen: { port: Number(new URL(address).port) } })
    },
    wipe: (): Promise<void> => rm(dataDir, { recursive: true }),
    async [Symbol.asyncDispose](): Promise<void> {
      await node.close()
      await rm(dataDir, { recursive: true })
    },
  }
}

async function listed(cluster: Cluster): Promise<readonly LockReport[]> {
  const all: LockReport[] = []
  for await (const lock of cluster.locks({ scope: 'cluster', filter: { details: true } }))
    all.push(lock)
  return all
}

async function grantedIn(cluster: Cluster): Promise<readonly unknown[]> {
  const all: unknown[] = []
  for (const lock of await listed(cluster)) {
    const { resource, granted, range, owner, token: fence, value } = lock
    if (granted !== undefined) all.push({ resource, granted, range, owner, fence, value })
  }
  return all
}

test.concurrent.for([0, 60_000])(
  'a program keeps its locks with all that they have (mayBlockMs %i), and the next holder waits',
  { tags: 'slow' },
  async (mayBlockMs, { expect }) => {
    await using node = await machine()
    await using holder = await node.connect({ mayBlockMs, patienceMs: 0 })
    await using waiter = await node.connect({ patienceMs: 60_000 })
    const space = holder.lockspace('restart')
    const plain = await space.acquire('plain')
    await space.acquire('nobody waits for this')
    const parent = await space.acquire('top', { mode: 'CR', owner: 'job' })
    const child = await space.acquire('part', {
      parent,
      range: { start: 1, end: 5 },
      useValue: true,
    })
    await child.convert('EX', { value: bytes })
    const before = await grantedIn(holder)
    let isWaiting = true
    const next = waiter
      .lockspace('restart')
      .acquire('plain')
      .finally(() => {
        isWaiting = false
      })
    await node.stop()
    await node.start()
    await expect.poll(async () => !plain.held || (await grantedIn(waiter)).length === 4).toBe(true)
    expect(await grantedIn(holder)).toEqual(expect.arrayContaining([...before]))
    expect([plain.held, parent.held, child.held, isWaiting]).toEqual([true, true, true, true])
    await plain.unlock()
    expect((await next).token).toBeGreaterThan(plain.token ?? Number.POSITIVE_INFINITY)
  },
)

test.concurrent('a lock is lost before its saved time ends, and is granted again only after that', {
  tags: 'slow',
}, async () => {
  await using node = await machine()
  const holder = await node.connect()
  const lock = await holder.lockspace('restart').acquire('a')
  const lost = once(lock.signal, 'abort')
  await node.stop()
  await lost
  await holder.close()
  const startedAt = performance.now()
  await node.start()
  await using next = await node.connect()
  await next.lockspace('restart').request('a', () => undefined)
  expect(performance.now() - startedAt).toBeGreaterThan(10_000)
})

test.concurrent('a start on an empty folder waits for the programs of the last start', async () => {
  await using node = await machine()
  await using holder = await node.connect()
  const lock = await holder.lockspace('restart').acquire('a')
  await node.stop()
  await node.wipe()
  await node.start()
  await using next = await node.embedded()
  // Only on a very slow machine does the program come too late.
  const taken = await next.lockspace('restart').tryAcquire('a')
  expect(lock.held).toBe(taken === undefined)
})

test.concurrent('waiting requests keep their order', async ({ expect }) => {
  await using node = await machine({ drainMs: 1_000 })
  await using holder = await node.connect()
  const lock = await holder.lockspace('restart').acquire('a')
  const waiters = await Promise.all([0, 1, 2, 3].map((at) => node.connect({ name: `w${at}` })))
  const granted: number[] = []
  const queue = async () => (await listed(holder)).filter(({ granted }) => granted === undefined)
  const turns: Promise<unknown>[] = []
  // The program that connects first asks last.
  for (const [at, waiter] of [...waiters.entries()].reverse()) {
    turns.push(waiter.lockspace('restart').request('a', () => granted.push(at)))
    await expect.poll(queue).toHaveLength(turns.length)
  }
  await node.stop()
  await node.start()
  await lock.unlock()
  await Promise.all(turns)
  expect(granted).toEqual([3, 2, 1, 0])
  await Promise.all(waiters.map((waiter) => waiter.close()))
})

test.concurrent('orphans and persistent locks survive, also those of a program that is not saved', async ({
  expect,
}) => {
  await using node = await machine()
  await using holder = await node.connect()
  await using inside = await node.embedded()
  const gone = await node.connect({ name: 'gone' })
  const persistent = { persistent: true, useValue: true }
  const parent = await gone.lockspace('restart').acquire('top', { mode: 'CR' })
  const child = await gone.lockspace('restart').acquire('part', { parent, ...persistent })
  await child.convert('EX', { value: bytes })
  await gone.close()
  const space = holder.lockspace('restart')
  const adoptParent = () => space.acquireOrphan('top', { mode: 'CR' })
  await expect
    .poll(async () => (await listed(holder)).map(({ orphan }) => orphan))
    .toEqual([true, true])
  // The child outlives its parent.
  await (await adoptParent()).unlock()
  const own = await space.acquire('own', persistent)
  await inside.lockspace('restart').acquire('inside', persistent)
  await (await space.acquire('handed on')).handle.unlock({ orphan: true })
  await node.stop()
  await node.start()

  const top = await space.acquire('top', { mode: 'CR' })
  expect((await listed(holder)).map(({ program }) => program?.name)).toContain('gone')
  const adopted = await space.acquireOrphan('part', { parent: top, useValue: true })
  expect(adopted.value).toMatchObject({ bytes, valid: true })
  await space.acquireOrphan('inside')
  await space.acquireOrphan('handed on')
  await own.convert('EX', { value: bytes })
  await holder.close()
  await using next = await node.connect()
  await expect.poll(() => next.lockspace('restart').acquireOrphan('own')).toBeDefined()
})

test.concurrent('a program that blocks its event loop keeps its lock over the restart', async () => {
  await using node = await machine()
  // The promise of the first start does not last for so long, so the thread must reclaim the lock.
  const order: BlockingOrder = {
    address: node.address,
    token,
    name: 'a',
    blockMs: 17_000,
  }
  const file = fileURLToPath(new URL('../support/blocking-program.ts', import.meta.url))
  const words = ['--conditions=@holdfast/source', file, JSON.stringify(order)]
  const { stdout } = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] })
  const lines = createInterface(stdout)[Symbol.asyncIterator]()
  await lines.next()
  // By then only the thread can have renewed the lease.
  await delay(4_000)
  await node.stop()
  // An ordinary promise of the node ends after 3 s.
  await delay(3_500)
  await node.start()
  await using rival = await node.connect({ patienceMs: 60_000 })
  const takenAt = await rival.lockspace('s').request('a', () => Date.now())
  const report = JSON.parse((await lines.next()).value ?? '')
  expect(report).toMatchObject({ held: true, heldLater: true })
  expect(takenAt).toBeGreaterThan(report.at)
})

test.concurrent('a persistent request goes on waiting, and is not in doubt', async ({ expect }) => {
  await using node = await machine()
  await using holder = await node.connect()
  await using waiter = await node.connect()
  const held = await holder.lockspace('restart').acquire('job')
  const next = waiter.lockspace('restart').acquire('job', { persistent: true }).catch(String)
  await listed(waiter)
  await node.stop()
  await node.start()
  await held.unlock()
  expect(await next).toHaveProperty('held', true)
})

/** The project may lie below `/tmp`, so the container gets it back from its working folder. */
const NEW_FOLDERS = `cd "$0" && mount -t tmpfs none /tmp && mount -t tmpfs none /run && mkdir -p "$0" &&
  mount --no-canonicalize --rbind . "$0" && cd "$0" && unset TMPDIR XDG_RUNTIME_DIR && exec "$@"`
const project = resolve(import.meta.dirname, '../../../..')
const container = ['--map-root-user', '--mount', 'sh', '-c', NEW_FOLDERS, project]
const hasContainers = spawnSync('unshare', [...container, process.execPath, '-v']).status === 0

function startInContainer(port: number, quickStart: boolean): Promise<NodeProcess> {
  const node = { name: 'n1', listen: { port }, clientToken: token, dataDir: '/run/n1', quickStart }
  // The node waits as long as `promiseMs` of its timing, and that of the other tests is two minutes.
  return startNodeProcess({ node: { ...node, timing: 'wan' }, within: ['unshare', ...container] })
}

test.concurrent('in a new container, without its data folder and `/tmp`, the node grants no lock that a program still trusts', async ({
  skip,
}) => {
  skip(!hasContainers, 'this machine does not allow `unshare --mount`')
  await using before = await startInContainer(0, true)
  await using program = await connect(before.address, { token })
  const lock = await program.lockspace('s').acquire('a')
  await before.leave()
  expect(before.events).toContainEqual(expect.objectContaining({ kind: 'locks-saved' }))
  await using after = await startInContainer(Number(new URL(before.address).port), false)
  await using rival = await connect(after.address, { token })
  await rival.lockspace('s').acquire('a')
  expect(lock.held).toBe(false)
})

test('the record takes as many values as its bytes allow, and all locks survive', async () => {
  await using node = await machine()
  await using holder = await node.connect()
  await using late = await node.connect()
  const longest = (at: number): Uint8Array =>
    new Uint8Array(255).fill(128 + (at % 100)).fill(128 + Math.floor(at / 100), 0, 1)
  const value = new Uint8Array(1_024)
  const range = { start: 2n ** 62n, end: 2n ** 63n }
  const terms = { useValue: true, owner: '€'.repeat(64), persistent: true, range }
  const take = async (at: number) => {
    const lock = await holder.lockspace(longest(0)).acquire(longest(at), terms)
    await lock.convert('EX', { value })
  }
  // The node shares this thread. On a busy machine all calls at once would keep it from its pings.
  for (let from = 0; from < 6_200; from += 100)
    await Promise.all(Array.from({ length: 100 }, (_, at) => take(from + at)))
  const ask = (_: unknown, at: number) => late.lockspace('more').acquire(`${at}`)
  await Promise.all(Array.from({ length: 6_201 }, ask))
  await node.stop()
  await node.start()
  const restored = () => node.events.find(({ kind }) => kind === 'locks-restored')
  await expect.poll(restored).toMatchObject({ programs: 2 })
  // The answer comes when both programs are back.
  await late.lockspace('more').request('last', () => undefined)
  expect((await listed(holder)).length).toBe(6_200 + 6_201)
})
