// @module-tag slow
/** The backlog of a job queue: on a small store, on voters, and on a single node. */
import { randomUUID } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { handOver, json, OrphanNotFoundError, redeem } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { testCluster } from '@holdfast/client/testing'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { openRecordStore } from '../../src/host/record-store.ts'
import { createNode } from '../../src/index.ts'
import { VolatileWarning } from '../../src/machine/reservations/volatile-warning.ts'
import { thoseThatFit } from '../../src/machine/restart/saved-reservations.ts'
import { nodes, token, useNodes } from '../support/busy-programs.ts'
import { patient } from '../support/memory-nodes.ts'

vi.setConfig({ testTimeout: 240_000 })

const [TICKETS, MARKERS] = [22_500, 2_500]
const ALL = TICKETS + MARKERS
const http = { port: 0 }
const LONG = { withinMs: 3_600_000 }
const NIGHTLY = { atLeastMs: 3_600_000, returnEarly: true }

async function inBatches(count, step) {
  const results = []
  while (results.length < count) {
    const length = Math.min(100, count - results.length)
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

async function gauges(node) {
  const headers = { authorization: `Bearer ${token}` }
  const text = await (await fetch(`${node.httpAddress}/metrics`, { headers })).text()
  const read = (name) => Number(new RegExp(`^holdfast_${name} (.*)`, 'm').exec(text)[1])
  return { all: read('reservations'), volatile: read('reservations_volatile') }
}

/** Uses up the last ticket. */
async function expectAll(node, tickets) {
  await using cluster = await node.connect()
  const space = cluster.lockspace('s')
  await (await redeem(space, tickets.at(-1))).unlock()
  expect(await runOnce(space, `j${MARKERS - 1}`, NIGHTLY, String)).toBe(false)
  expect((await gauges(node)).all).toBe(ALL - 1)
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

test('a store without rows keeps what fits, and the members keep the rest', async () => {
  const [store, events] = [storeWithoutRows(), []]
  const [first, second] = [await start({ store }), await start({ store })]
  const third = await start({ store, onEvent: ({ kind }) => events.push(kind) })
  const tickets = await fill(first)
  await first.close()
  await expectAll(third, tickets)
  const { all, volatile } = await gauges(third)
  expect(events.filter((kind) => kind === 'reservations-volatile')).toHaveLength(1)
  await Promise.all([second, third].map(stop))
  const next = await start({ store })
  expect(await gauges(next)).toEqual({ all: all - volatile, volatile: 0 })
  expect(all - volatile).toBeGreaterThan(1_700)
  await using cluster = await next.connect()
  await redeem(cluster.lockspace('s'), tickets[0])
})

test('the warning comes once for each overflow, and at most every ten minutes', () => {
  const warning = new VolatileWarning()
  const minutes = [0, 1, 2, 3, 11, 30]
  const due = [0, 5, 0, 5, 5, 9].map((count, at) => warning.isDue(count, minutes[at] * 60_000))
  expect(due).toEqual([false, true, false, false, true, false])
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
    await expect.poll(() => gauges(other)).toEqual({ all: MARKERS, volatile: 0 })
  })
})

describe('a single node', () => {
  async function onDisk() {
    const dataDir = await mkdtemp(join(tmpdir(), 'many-tickets-'))
    onTestFinished(() => rm(dataDir, { recursive: true }))
    return { name: 'n1', dataDir }
  }

  test('keeps all through a restart, and a crash revives none', async () => {
    const options = await onDisk()
    const first = await start(options)
    const tickets = await fill(first)
    await stop(first)
    const second = await start(options)
    await expectAll(second, tickets)
    await second.close()
    await using cluster = await (await start(options)).connect()
    await expect(redeem(cluster.lockspace('s'), tickets.at(-1))).rejects.toThrow(
      OrphanNotFoundError,
    )
  })

  test('keeps a ticket through a downtime beyond its TTL, but not its value', async () => {
    const options = { ...(await onDisk()), limits: { restartMs: 100 } }
    const first = await start(options)
    const web = await first.connect()
    const lock = await web.lockspace('s').acquire('a', { useValue: true })
    await lock.convert('PW', { value: json().of('begun') })
    const ticket = await handOver(lock, { withinMs: 8_000 })
    await web.close()
    await stop(first)
    await new Promise((resolve) => setTimeout(resolve, 8_000))
    await using cluster = await (await start(options)).connect()
    const taken = await redeem(cluster.lockspace('s'), ticket, { useValue: true })
    expect(taken.read(json()).state).not.toBe('valid')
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

  test.each([1, 255])(
    'saves no more than its file takes, with names of %d bytes',
    async (length) => {
      const item = { id: randomUUID(), text: 'ü'.repeat(length), forMs: 1, mayReappear: false }
      const rest = { values: Array(20_000).fill({ name: item.text, bytes: new Uint8Array(64) }) }
      const reservations = thoseThatFit(Array(100_000).fill(item), rest)
      expect(reservations.length).toBeGreaterThan(4_000)
      const file = await openRecordStore((await onDisk()).dataDir)
      await file.write({ ...rest, reservations }).finally(file.close)
    },
  )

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
