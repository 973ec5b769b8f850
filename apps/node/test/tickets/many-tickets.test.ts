// @module-tag extended
/** The backlog of a job queue: on a small store, on voters, and on a single node. */
import { randomUUID } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { handOver, json, LockRefusedError, OrphanNotFoundError, redeem } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { testCluster } from '@holdfast/client/testing'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createNode } from '../../src/index.ts'
import { nodes, token, useNodes } from '../support/busy-programs.ts'
import { patient } from '../support/memory-nodes.ts'

vi.setConfig({ testTimeout: 240_000 })

const [TICKETS, MARKERS] = [22_500, 2_500]
const ALL = TICKETS + MARKERS
const http = { port: 0 }
const LONG = { withinMs: 3_600_000 }
const NIGHTLY = { atLeastMs: 3_600_000 }

async function inBatches(all, step) {
  const results = []
  while (results.length < all) {
    const length = Math.min(100, all - results.length)
    results.push(
      ...(await Promise.all(Array.from({ length }, (_, at) => step(results.length + at)))),
    )
    await new Promise(setImmediate)
  }
  return results
}

async function fill(node) {
  await using cluster = await node.connect()
  const space = cluster.lockspace('s')
  const tickets = await inBatches(TICKETS, async (at) =>
    handOver(await space.acquire(`t${at}`), LONG),
  )
  const jobs = Array.from({ length: MARKERS }, (_, at) => runOnce(space, `j${at}`, NIGHTLY, String))
  expect(await Promise.all(jobs)).not.toContain(false)
  return tickets
}

async function count(node) {
  const headers = { authorization: `Bearer ${token}` }
  const text = await (await fetch(`${node.httpAddress}/metrics`, { headers })).text()
  return Number(/^holdfast_reservations (.*)/m.exec(text)[1])
}

/** Uses up the last ticket. */
async function expectAll(node, tickets) {
  await using cluster = await node.connect()
  const space = cluster.lockspace('s')
  await (await redeem(space, tickets.at(-1))).unlock()
  expect(await runOnce(space, `j${MARKERS - 1}`, NIGHTLY, String)).toBe(false)
  expect(await count(node)).toBe(ALL - 1)
}

async function start(options) {
  const node = await createNode({
    listen: { port: 0 },
    quickStart: true,
    clientToken: token,
    http,
    ...options,
  })
  onTestFinished(() => node.close())
  await using cluster = await node.connect()
  await cluster.lockspace('s').request('ready', String)
  return node
}

async function stop(node) {
  await node.leave()
  await node.close()
}

function storeWithoutRows() {
  const records = new Map()
  return {
    description: randomUUID(),
    check: async () => undefined,
    close: async () => undefined,
    read: async (key) => records.get(key),
    async swap(key, expected, next) {
      if (records.get(key)?.stamp !== expected) return false
      records.set(key, next)
      return true
    },
  }
}

test('a full store refuses a ticket, the giver keeps its lock, and no other ticket is lost', async () => {
  const store = storeWithoutRows()
  const all = [await start({ store }), await start({ store })]
  const cluster = await all[1].connect()
  const space = cluster.lockspace('s')
  const ends = await inBatches(2_500, async (at) => {
    const lock = await space.acquire(`t${at}`)
    return await handOver(lock, LONG).catch((error) => ({ error, lock }))
  })
  const tickets = ends.filter((end) => typeof end === 'string')
  expect(tickets.length).toBeGreaterThan(1_500)
  expect(ends.at(-1)).toMatchObject({ error: expect.any(LockRefusedError), lock: { held: true } })
  expect(await runOnce(space, 'job', NIGHTLY, String)).toBe(true)
  await Promise.all(all.map((node) => node.close()))
  await cluster.close()
  const next = await start({ store })
  expect(await count(next)).toBe(tickets.length + 1)
  await using later = await next.connect()
  await redeem(later.lockspace('s'), tickets.at(-1))
})

describe('voters', () => {
  useNodes({ ...patient, http, timing: { ...patient.timing, promiseMs: 15_000 } })

  test('keep all through the death of the primary, and purge the tickets', async () => {
    const { members } = await nodes[0].status()
    const [primary, other] = members
      .toSorted((a, b) => a.joined - b.joined || a.id - b.id)
      .map(({ node }) => nodes.find(({ name }) => name === node))
    const tickets = await fill(primary)
    // Until the probation of the others is over, the primary has the only vote.
    const votes = async () => (await other.status()).votes.total
    await expect.poll(votes, { timeout: 120_000 }).toBe(3)
    await primary.close()
    await expectAll(other, tickets)
    await using cluster = await other.connect()
    await cluster.lockspace('s').purge()
    await expect.poll(() => count(other)).toBe(MARKERS)
  })
})

describe('a single node', () => {
  async function onDisk() {
    const dataDir = await mkdtemp(join(tmpdir(), 'many-tickets-'))
    onTestFinished(() => rm(dataDir, { recursive: true }))
    return { name: 'n1', dataDir }
  }

  test('keeps all through a crash, and the next one revives none', async () => {
    const options = await onDisk()
    const first = await start(options)
    const tickets = await fill(first)
    await first.close()
    const second = await start(options)
    await expectAll(second, tickets)
    await second.close()
    await using cluster = await (await start(options)).connect()
    await expect(redeem(cluster.lockspace('s'), tickets.at(-1))).rejects.toThrow(
      OrphanNotFoundError,
    )
  })

  test('keeps a ticket through a downtime beyond its TTL, with its value', async () => {
    const options = await onDisk()
    const first = await start(options)
    const web = await first.connect()
    const lock = await web.lockspace('s').acquire('a', { useValue: true })
    await lock.convert('PW', { value: json().of('begun') })
    const ticket = await handOver(lock, { withinMs: 8_000 })
    await web.close()
    await stop(first)
    await new Promise((resolve) => setTimeout(resolve, 10_500))
    await using cluster = await (await start(options)).connect()
    const taken = await redeem(cluster.lockspace('s'), ticket, { useValue: true })
    expect(taken.read(json())).toMatchObject({ state: 'valid', value: 'begun' })
  })

  test.each([
    ['for tests', testCluster],
    ['without a data directory', async () => (await start({ name: 'n1' })).connect()],
  ])('%s has reservations, which expire and can be purged', async (_, connect) => {
    await using cluster = await connect()
    const space = cluster.lockspace('s')
    const ticket = await handOver(await space.acquire('a'), LONG)
    expect((await cluster.locks()).map(({ program }) => program)).toEqual([undefined])
    await space.purge()
    await expect(redeem(space, ticket)).rejects.toThrow(OrphanNotFoundError)
    await handOver(await space.acquire('a'), { withinMs: 50 })
    await space.acquire('a')
  })

  test('does not save a restored ticket again once it is redeemed', async () => {
    const options = await onDisk()
    const inOneRun = async (step) => {
      const node = await start(options)
      const cluster = await node.connect()
      return await step(cluster.lockspace('s')).finally(() =>
        cluster.close().then(() => stop(node)),
      )
    }
    const ticket = await inOneRun(async (space) => handOver(await space.acquire('a'), LONG))
    const use = (space) => redeem(space, ticket)
    await inOneRun(use)
    await expect(inOneRun(use)).rejects.toThrow(OrphanNotFoundError)
  })

  test('leaves with a ticket that it cannot save', async () => {
    const node = await start({ name: 'n1' })
    const cluster = await node.connect()
    await handOver(await cluster.lockspace('s').acquire('a'), LONG)
    await cluster.close()
    await node.leave()
    expect(await node.stopped).toMatchObject({ why: 'left' })
  })
})
