/** A node that is alone restarts in order, with a real disk and real connections, while programs hold locks. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, type ConnectOptions, connect } from '@holdfast/client'
import { expect, test } from 'vitest'
import { createNode, type Node, type NodeOptions } from '../src/index.ts'

const token = 'a-token-for-clients'
const bytes = Uint8Array.of(1, 2, 3)

/** The starts of one node, on one port and one folder. */
async function machine(limits: NodeOptions['limits'] = {}) {
  const dataDir = await mkdtemp(join(tmpdir(), 'holdfast-restart-'))
  const options = { name: 'n1', dataDir, clientToken: token, limits: { drainMs: 50, ...limits } }
  let node: Node = await createNode({ ...options, listen: { port: 0 } })
  const { address } = node
  return {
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

async function grantedIn(cluster: Cluster): Promise<readonly unknown[]> {
  const all: unknown[] = []
  for await (const lock of cluster.locks({ scope: 'cluster', filter: { details: true } })) {
    const { resource, granted, range, owner, token: fence, value } = lock
    if (granted !== undefined) all.push({ resource, granted, range, owner, fence, value })
  }
  return all
}

test.concurrent.for([0, 60_000])(
  'a program keeps its locks with all that they have (mayBlockMs %i), and the next holder waits',
  async (mayBlockMs, { expect }) => {
    await using node = await machine()
    await using holder = await node.connect({ mayBlockMs, patienceMs: 0 })
    await using waiter = await node.connect({ patienceMs: 60_000 })
    const space = holder.lockspace('restart')
    const plain = await space.acquire('plain')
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
    // An ordinary promise of the node ends after 3 s.
    await delay(3_500)
    await node.start()
    await expect.poll(() => grantedIn(waiter), { timeout: 8_000 }).toHaveLength(3)
    expect(await grantedIn(holder)).toEqual(expect.arrayContaining([...before]))
    expect([plain.held, parent.held, child.held, isWaiting]).toEqual([true, true, true, true])
    await plain.unlock()
    expect((await next).token).toBeGreaterThan(plain.token ?? Number.POSITIVE_INFINITY)
  },
)

test.concurrent('a lock is lost before its saved time ends, and is granted again only after that', async () => {
  await using node = await machine({ restartMs: 4_000 })
  const holder = await node.connect()
  const lock = await holder.lockspace('restart').acquire('a')
  await node.stop()
  await new Promise((resolve) => lock.signal.addEventListener('abort', resolve))
  await holder.close()
  const startedAt = performance.now()
  await node.start()
  await using next = await node.connect()
  await next.lockspace('restart').request('other', () => undefined)
  expect(performance.now() - startedAt).toBeLessThan(4_000)
  await next.lockspace('restart').request('a', () => undefined)
  expect(performance.now() - startedAt).toBeGreaterThan(4_000)
})

test.concurrent('a start on an empty folder grants nothing while a program may trust a saved lock', async () => {
  await using node = await machine()
  await using holder = await node.connect()
  const lock = await holder.lockspace('restart').acquire('a')
  await node.stop()
  await node.wipe()
  const startedAt = performance.now()
  await node.start()
  await using next = await node.embedded()
  await next.lockspace('restart').request('a', () => expect(lock.held).toBe(false))
  expect(performance.now() - startedAt).toBeGreaterThan(10_000)
})

test.concurrent('a value is not valid when its writer is not saved', async () => {
  await using node = await machine()
  await using reader = await node.connect()
  await using writer = await node.embedded()
  const look = await reader.lockspace('restart').acquire('a', { mode: 'NL', useValue: true })
  const written = await writer.lockspace('restart').acquire('a', { useValue: true })
  await written.convert('EX', { value: bytes })
  await node.stop()
  await node.start()
  await look.convert('PR')
  expect([written.held, look.value]).toMatchObject([false, { bytes, valid: false }])
})

test.concurrent('1,000 locks with the longest names and values fit into the record', async () => {
  await using node = await machine()
  await using holder = await node.connect()
  await using late = await node.connect()
  const longest = (at: number): Uint8Array =>
    new Uint8Array(255).fill(200 + (at % 50)).fill(128 + Math.floor(at / 50), 0, 1)
  const space = holder.lockspace(longest(0))
  const value = new Uint8Array(1_024)
  const take = async (_: unknown, at: number) => {
    const lock = await space.acquire(longest(at), { useValue: true, owner: 'ü'.repeat(64) })
    await lock.convert('EX', { value })
    return lock
  }
  const locks = await Promise.all(Array.from({ length: 1_000 }, take))
  const ask = (_: unknown, at: number) => late.lockspace('more').acquire(`${at}`)
  const tooMany = await Promise.all(Array.from({ length: 1_001 }, ask))
  await node.stop()
  await node.start()
  await Promise.all(locks.map((lock) => lock.convert('PR', { value })))
  expect([locks.every(({ held }) => held), tooMany.some(({ held }) => held)]).toEqual([true, false])
})
