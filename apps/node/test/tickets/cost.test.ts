// @module-tag extended
/** What calls cost a store or a disk. */
import { randomUUID } from 'node:crypto'
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { handOver, redeem } from '@holdfast/client'
import { expect, onTestFinished, test } from 'vitest'
import { createNode } from '../../src/index.ts'
import { folderOfTest } from '../support/folder.ts'

const LONG = { withinMs: 3_600_000 }

/** Lists the name of each call's record. */
function watchedStore() {
  const [records, texts] = [new Map(), []]
  const read = async (name) => {
    store.calls.push(name)
    return records.get(name)
  }
  const swap = async (name, expected, { rows = [], ...next }) => {
    await store.gate
    if ((await read(name))?.stamp !== expected) return false
    records.set(name, next)
    for (const { slot, text } of rows) texts[slot] = text
    return true
  }
  const store = {
    description: randomUUID(),
    calls: [],
    gate: Promise.resolve(),
    check: async () => undefined,
    close: async () => undefined,
    read,
    swap,
    swapRows: swap,
    readRows: async (name, { from, to }) => ({
      record: await read(name),
      rows: texts.map((text, slot) => ({ slot, text })).slice(from, to),
    }),
  }
  return store
}

async function start(options) {
  const rarely = options.store && { outageMs: 3_600_000, aloneMs: 3_600_000 }
  const node = await createNode({ listen: { port: 0 }, quickStart: true, ...rarely, ...options })
  onTestFinished(() => node.close())
  const space = (await node.connect()).lockspace('s')
  // A cluster that has used tickets must be no different.
  const ticket = await handOver(await space.acquire('first'), LONG)
  return { node, space, ticket }
}

async function usePlainLocks(space) {
  for (let at = 0; at < 200; at += 1) {
    const lock = await space.acquire(`plain-${at}`, { mode: 'PR', useValue: true })
    await lock.convert('EX')
    const waiter = space.request(`plain-${at}`, () => undefined)
    await lock.unlock({ value: Uint8Array.of(at) })
    await waiter
  }
}

/** Keepalives go on meanwhile, at most once a second. */
async function expectOnlyKeepalives(store, work) {
  const [{ length }, since] = [store.calls, performance.now()]
  await work()
  expect(store.calls.length - length).toBeLessThanOrEqual(
    3 * Math.ceil((performance.now() - since) / 1_000),
  )
}

test('plain locks neither call the store nor wait for it', { tags: 'slow' }, async () => {
  const store = watchedStore()
  const { space } = await start({ store })
  await expectOnlyKeepalives(store, () => usePlainLocks(space))
  store.gate = new Promise(() => undefined)
  await usePlainLocks(space)
})

test('plain locks change no file of a node', { tags: 'slow' }, async () => {
  const dataDir = await folderOfTest()
  const { space } = await start({ name: 'n1', dataDir })
  const files = () =>
    readdirSync(dataDir, { recursive: true }).flatMap((name) => {
      // The node's periodic check of its disk makes and removes this file, which touches its directory.
      if (name.endsWith('probe')) return []
      const stats = statSync(join(dataDir, name), { bigint: true })
      return stats.isDirectory() ? name : `${name} ${stats.size} ${stats.mtimeNs}`
    })
  await delay(1_000)
  const before = files()
  await usePlainLocks(space)
  expect(before.length).toBeGreaterThan(1)
  expect(files()).toEqual(before)
})

test('a busy program pays two writes for a hand-over and its redemption', async () => {
  const store = watchedStore()
  const { space } = await start({ store })
  const counts = []
  for (let at = 0; at < 50; at += 1) {
    store.calls.length = 0
    await (await redeem(space, await handOver(await space.acquire('job')))).unlock()
    counts.push(store.calls.length)
  }
  // A stall of this process costs a third.
  expect(counts.toSorted()[25]).toBe(2)
})

test('a program that closes while `redeem` waits for the store leaves the ticket', async () => {
  const store = watchedStore()
  const { node, space, ticket } = await start({ store })
  await using worker = await node.connect()
  await handOver(await worker.lockspace('s').acquire('earlier'))
  await delay(100)
  const { promise, resolve } = Promise.withResolvers()
  store.gate = promise
  const outcome = redeem(worker.lockspace('s'), ticket).catch(String)
  await delay(200)
  await worker.close()
  expect(await outcome).toContain('SessionClosedError')
  resolve()
  expect((await redeem(space, ticket)).held).toBe(true)
})
