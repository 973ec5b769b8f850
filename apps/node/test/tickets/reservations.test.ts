// @module-tag extended
/** Tickets and markers in a custom store that has only the required members, and one record for all names. */
import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { handOver, json, LockTimeoutError, OrphanNotFoundError, redeem } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { expect, onTestFinished, test } from 'vitest'
import { createNode, embed } from '../../src/index.ts'

const NIGHTLY = { atLeastMs: 600_000 }
const LONG = { withinMs: 3_600_000 }

function plainStore() {
  const store = {
    description: randomUUID(),
    record: undefined,
    writes: 0,
    gate: Promise.resolve(),
    check: async () => undefined,
    close: async () => undefined,
    read: async () => store.record,
    async swap(_, expected, next) {
      await store.gate
      if (store.record?.stamp !== expected) return false
      store.record = next
      store.writes += 1
      return true
    },
  }
  return store
}

async function start(store) {
  const rarely = { outageMs: 3_600_000, aloneMs: 3_600_000 }
  const node = await createNode({ store, listen: { port: 0 }, quickStart: true, ...rarely })
  onTestFinished(() => node.close())
  const cluster = await node.connect()
  const space = cluster.lockspace('s')
  await space.request('ready', () => undefined)
  const stop = async () => {
    await cluster.close()
    await node.leave()
    await node.close()
  }
  return { cluster, space, stop }
}

test('ordinary locks cause no write, and tickets outlast a restart', { tags: 'slow' }, async () => {
  const store = plainStore()
  const before = await start(store)
  const { writes } = store
  for (let at = 0; at < 200; at += 1) await (await before.space.acquire(`plain-${at}`)).unlock()
  // Keepalive writes go on meanwhile.
  expect(store.writes - writes).toBeLessThan(20)
  expect(store.record.text).not.toContain('attachment')
  const lock = await before.space.acquire(Uint8Array.of(0, 255), { useValue: true })
  await lock.convert('PW', { value: json().of('begun') })
  const ticket = await handOver(lock, LONG)
  const since = performance.now()
  await handOver(await before.space.acquire('ending'), { withinMs: 2_000 })
  await before.stop()
  const { cluster, space } = await start(store)
  await (await space.acquire('ending')).unlock()
  expect(performance.now() - since).toBeGreaterThanOrEqual(2_000)
  expect(await cluster.locks()).toMatchObject([{ orphan: true, granted: 'PW' }])
  const taken = await redeem(space, ticket, { useValue: true })
  expect(taken.read(json())).toMatchObject({ state: 'valid', value: 'begun' })
  expect(taken.token).toBeGreaterThan(lock.token)
})

test('a stall between an answer of the store and its handling shortens no stored TTL', async () => {
  const store = plainStore()
  const { space } = await start(store)
  const { swap } = store
  const stall = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100)
  store.swap = (...parts) => {
    stall() // The answer then waits for the next turn of the event loop.
    setImmediate(stall)
    return swap(...parts)
  }
  await handOver(await space.acquire('first'), LONG)
  const lock = await space.acquire('second')
  const since = Date.now()
  await handOver(lock, LONG)
  const { at, items } = JSON.parse(store.record.text).attachment
  expect(at + items[1].forMs - since).toBeGreaterThanOrEqual(LONG.withinMs)
})

test('no job starts before the store has its marker, and a call that gives up leaves none', {
  tags: 'slow',
}, async () => {
  const store = plainStore()
  const { space } = await start(store)
  const { promise, resolve } = Promise.withResolvers()
  store.gate = promise
  const options = { atLeastMs: 600_000 }
  const run = runOnce(space, 'job', expect.unreachable, { ...options, timeoutMs: 200 })
  await expect(run).rejects.toThrow(LockTimeoutError)
  resolve()
  await expect.poll(() => runOnce(space, 'job', () => undefined, options)).toBe(true)
})

/** The record of a stopped cluster, with a ticket of an hour and a marker of ten minutes. */
const stored = JSON.parse(
  readFileSync(new URL('attachment-format-1.json', import.meta.url), 'utf8'),
)

function storeWith(change) {
  const store = plainStore()
  const attachment = { ...stored.record.attachment, ...change }
  store.record = { stamp: stored.stamp, text: JSON.stringify({ ...stored.record, attachment }) }
  return store
}

test.each([
  { minutes: 1, runs: false, isFree: false },
  { minutes: 11, runs: true, isFree: false },
  { minutes: 61, runs: true, isFree: true },
  { minutes: -600, runs: false, isFree: false },
])('format 1 opens after $minutes minutes of downtime', async ({ minutes, runs, isFree }) => {
  const store = storeWith({ at: Date.now() - minutes * 60_000 })
  const { space } = await start(store)
  expect((await space.tryAcquire('nightly/ran')) !== undefined).toBe(runs)
  expect((await space.tryAcquire('order')) !== undefined).toBe(isFree)
  await handOver(await space.acquire('written'))
  const { at, items } = JSON.parse(store.record.text).attachment
  expect(Math.abs(Date.now() - at)).toBeLessThan(59_000)
  if (isFree) return await expect(redeem(space, stored.ticket)).rejects.toThrow(OrphanNotFoundError)
  expect(items[0].forMs).toBeLessThanOrEqual((60 - Math.max(0, minutes)) * 60_000)
  expect((await redeem(space, stored.ticket, { useValue: true })).read(json()).value).toBe('begun')
})

test.each([
  ['have format 2', { format: 2, items: 'other' }],
  ['are damaged', { items: [null] }],
  ['are damaged', { items: stored.record.attachment.items.map((one) => ({ ...one, text: '{' })) }],
])('a node refuses tickets that %s, and writes nothing', async (words, change) => {
  const store = storeWith(change)
  await expect(start(store)).rejects.toThrow(`markers in the store ${words}`)
  expect(store.writes).toBe(0)
})

test('while the store is away, limits end each call, and cost neither lock nor ticket', async () => {
  const store = plainStore()
  const { space } = await start(store)
  const [lock, ticket] = [await space.acquire('a'), await handOver(await space.acquire('b'), LONG)]
  const [back, done] = [Promise.withResolvers(), new AbortController()]
  const job = () => {
    store.gate = back.promise
    done.abort()
  }
  await runOnce(space, 'job', job, { atLeastMs: 600_000, signal: done.signal })
  for (const call of [
    (limit) => handOver(lock, { ...LONG, ...limit }),
    (limit) => redeem(space, ticket, limit),
  ]) {
    await expect(call({ timeoutMs: 50 })).rejects.toThrow(LockTimeoutError)
    await expect(call({ signal: AbortSignal.timeout(50) })).rejects.toThrow('aborted')
  }
  back.resolve()
  expect(lock.held).toBe(true)
  await lock.unlock()
  await space.acquire('a')
  await redeem(space, ticket, { timeoutMs: 60_000 })
})

test('a thread carries a full list, and `close` ends the calls that wait for the store', async () => {
  const store = plainStore()
  const cluster = await embed({ store, listen: { port: 0 }, quickStart: true, leaveMs: 100 })
  const space = cluster.lockspace('s')
  const give = async (_, at) => handOver(await space.acquire(String(at).padEnd(240)), LONG)
  const [ticket] = await Promise.all(Array.from({ length: 550 }, give))
  store.gate = new Promise(() => undefined)
  const ends = Promise.allSettled([
    give(0, 'last'),
    redeem(space, ticket),
    runOnce(space, 'job', () => undefined, NIGHTLY),
  ])
  await expect(space.acquire('last'.padEnd(240), { timeoutMs: 200 })).rejects.toThrow()
  await cluster.close()
  expect((await ends).map(({ status }) => status)).toEqual(Array(3).fill('rejected'))
})

test('the extremes of a claim and of a TTL outlast a restart', async () => {
  const store = plainStore()
  const before = await start(store)
  const tickets = []
  for (const length of [0, 1_024]) {
    const lock = await before.space.acquire(`v${length}`, { useValue: true, label: 'größe 🔒' })
    await lock.convert('PW', { value: new Uint8Array(length) })
    tickets.push(await handOver(lock, LONG))
  }
  const run = ({ space }) => runOnce(space, 'job', () => undefined, { ...NIGHTLY, atLeastMs: 1e12 })
  await run(before)
  await before.stop()
  const after = await start(store)
  expect(await run(after)).toBe(false)
  for (const ticket of tickets) await redeem(after.space, ticket)
})
