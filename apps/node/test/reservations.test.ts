// @module-tag slow
/** Tickets and markers in a custom store that has only the required members. */
import { randomUUID } from 'node:crypto'
import { handOver, json, LockRefusedError, LockTimeoutError, redeem } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { expect, onTestFinished, test } from 'vitest'
import { createNode } from '../src/index.ts'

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

test('ordinary locks and orphans cause no write, and only tickets outlast a restart', async () => {
  const store = plainStore()
  const before = await start(store)
  const { writes } = store
  for (let at = 0; at < 200; at += 1)
    await (await before.space.acquire(`plain-${at}`, { persistent: true })).unlock({
      orphan: at % 2 === 0,
    })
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

test('a call beyond the limit is refused, and its program keeps the lock', async () => {
  const store = plainStore()
  const { cluster, space } = await start(store)
  const locks = await Promise.all(
    Array.from({ length: 800 }, (_, at) => space.acquire(String(at).padEnd(240))),
  )
  const ends = await Promise.allSettled(locks.map((lock) => handOver(lock, LONG)))
  expect(ends.at(-1).reason.message).toContain('256 KiB of tickets and runOnce markers at most')
  expect(locks.map(({ held }) => held)).toEqual(ends.map(({ status }) => status === 'rejected'))
  expect(store.record.text.length).toBeLessThan(258 * 1_024)
  const run = runOnce(space, 'job'.padEnd(240), expect.unreachable, {
    atLeastMs: 60_000,
    leaveMark: true,
  })
  await expect(run).rejects.toThrow(LockRefusedError)
  await cluster.purge()
  await handOver(locks.at(-1), LONG)
})

test('no job starts before the store has its marker, and a call that gives up leaves none', async () => {
  const store = plainStore()
  const { space } = await start(store)
  const { promise, resolve } = Promise.withResolvers()
  store.gate = promise
  const options = { atLeastMs: 600_000, returnEarly: true }
  const run = runOnce(space, 'job', expect.unreachable, { ...options, timeoutMs: 200 })
  await expect(run).rejects.toThrow(LockTimeoutError)
  resolve()
  await expect.poll(() => runOnce(space, 'job', () => undefined, options)).toBe(true)
})
