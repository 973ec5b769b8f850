// @module-tag extended
/** from-redlock.md, with the package redlock on a real Redis. */
import { LockLostError, LockTimeoutError } from 'holdfast'
import { Redis } from 'ioredis'
import Redlock, { ExecutionError } from 'redlock'
import Redlock4 from 'redlock-4'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { setUp } from '../../examples/switching/any-lock.ts'
import * as example from '../../examples/switching/redlock.ts'
import { enter, expectBridge, expectGuards, nothing, openRoom, untilAborted } from './room.ts'
import { hasRedis, needRedis, startRedis } from './servers.ts'

let server: Awaited<ReturnType<typeof startRedis>>
let redlock: Redlock
let redis: Redis

beforeAll(async () => {
  if (!hasRedis) return
  server = await startRedis()
  redlock = example.setUp(server.url)
  redis = [...redlock.clients][0]
  // The first call of each script takes two round trips.
  await (await redlock.acquire(['warm'], 30_000)).release()
})

beforeEach(async (context) => {
  needRedis(context)
  await redis.flushall()
})

afterAll(async () => {
  await redlock?.quit()
  await server?.stop()
})

const isKeyFree = async (name = 'order/42') => (await redis.exists(name)) === 0

const sides = {
  redlock: async () => ({
    calls: example.withRedlock(redlock),
    isFree: isKeyFree,
    late: ExecutionError,
  }),
  async Holdfast() {
    const { orders, isFree } = await openRoom()
    return { calls: example.withHoldfast(orders), isFree, late: LockTimeoutError }
  },
}

describe.each(Object.entries(sides))('%s', (_, open) => {
  test('runs a function under a lock', async () => {
    const { calls, isFree } = await open()
    await expectGuards(calls.run, isFree)
    await expectGuards((work) => calls.hear(nothing, work), isFree)
  })

  test('takes, extends and unlocks', async () => {
    const { calls, isFree } = await open()
    await expectGuards((work) => calls.extend(nothing, work), isFree)
  })

  test('tries once, and waits with a limit', async () => {
    const { calls, isFree, late } = await open()
    await expectGuards(calls.wait, isFree)
    expect([await calls.tryOnce(), await calls.tryOnce()]).toEqual([expect.anything(), undefined])
    await expect(calls.wait(nothing)).rejects.toThrow(late)
  })

  test('takes several names', async () => {
    const { calls, isFree } = await open()
    for (const name of ['order/42', 'order/43'])
      await expectGuards(calls.several, () => isFree(name))
  })

  test('runs a job once', async () => {
    const { calls } = await open()
    const report = vi.fn(nothing)
    await calls.once(report)
    await calls.once(report)
    expect(report).toHaveBeenCalledOnce()
  })
})

test('version 4 has other names', async () => {
  const old = new Redlock4([redis], { retryCount: 0 })
  const calls = example.withVersion4(old)
  await expectGuards(calls.run, isKeyFree)
  const holder = await enter(calls.run)
  await expect(calls.run(nothing)).rejects.toThrow(Redlock4.LockError)
  await holder.leave()
  expect([typeof old.disposer, typeof old.using]).toEqual(['function', 'undefined'])
})

test('a second process builds a redlock anew, as often as the message comes', async () => {
  const calls = example.withRedlock(new Redlock([redis], { retryCount: 0 }))
  const send = vi.fn(async (_message: string) => undefined)
  await calls.giveAway(send)
  const takeOver = (work) => calls.takeOver(send.mock.calls[0][0], work)
  const [first, second] = [await enter(takeOver), await enter(takeOver)]
  expect(await isKeyFree()).toBe(false)
  await first.leave()
  expect(await isKeyFree()).toBe(true)
  await expect(second.leave()).rejects.toThrow(ExecutionError)
})

test('an outage looks like a busy lock to redlock, and not to Holdfast', async () => {
  const gone = new Redis(server.url)
  await gone.quit()
  expect(await example.withRedlock(new Redlock([gone])).tryOnce()).toBe(undefined)

  const { node } = await openRoom()
  const { cluster, orders } = await setUp(node.address)
  onTestFinished(() => cluster.close())
  await node.close()
  await expect(orders.tryAcquire('order/42', { timeoutMs: 50 })).rejects.toThrow(LockTimeoutError)
})

test('a wait for several names holds none with redlock, and the first one with Holdfast', async () => {
  const blocker = await redlock.acquire(['order/43'], 600_000)
  const patient = new Redlock([redis], { retryCount: -1, retryDelay: 10, retryJitter: 0 })
  const refused = new Promise((resolve) => patient.once('error', resolve))
  const waiting = example.withRedlock(patient).several(nothing)
  await refused
  expect(await isKeyFree()).toBe(true)
  await Promise.all([blocker.release(), waiting])

  const room = await openRoom()
  const lock = await room.others.acquire('order/43')
  const queued = example.withHoldfast(room.orders).several(nothing)
  await room.queued(1)
  expect(await room.isFree()).toBe(false)
  await Promise.all([lock.unlock(), queued])
})

test('a latecomer passes a waiter with redlock, and not with Holdfast', async () => {
  const held = await redlock.acquire(['order/42'], 600_000)
  const waiting = redlock.acquire(['order/42'], 600_000, { retryCount: -1 })
  const [, late] = await Promise.all([held.release(), example.withRedlock(redlock).tryOnce()])
  expect(late).toBeDefined()
  await Promise.all([late.release(), waiting])

  const room = await openRoom()
  const lock = await room.orders.acquire('order/42')
  const queued = room.others.acquire('order/42')
  await room.queued(1)
  const [, tried] = await Promise.all([lock.unlock(), example.withHoldfast(room.orders).tryOnce()])
  expect([tried, (await queued).held]).toEqual([undefined, true])
})

test('a forgotten redlock expires, and a lock of Holdfast does so with maxHoldMs', async () => {
  await redlock.acquire(['order/42'], 50)
  await expect.poll(() => isKeyFree()).toBe(true)

  const room = await openRoom()
  const lock = await example.withHoldfast(room.orders).expire(50)
  await expect.poll(() => room.isFree()).toBe(true)
  expect(() => lock.assertHeld()).toThrow(LockLostError)
  expect(lock.signal.aborted).toBe(true)
})

test('`release` returns a promise with redlock, and none with Holdfast', async () => {
  const { orders } = await openRoom()
  const locks = [await redlock.acquire(['order/42'], 30_000), await orders.acquire('order/42')]
  const results = locks.map((lock) => lock.release())
  expect(results).toEqual([expect.any(Promise), undefined])
  await results[0]
})

test('a lost lock stops the second step with Holdfast', async () => {
  const room = await openRoom()
  const [calls, ship] = [example.withHoldfast(room.orders), vi.fn(nothing)]
  const lose = () => room.revoke().then(() => room.others.request('order/42', nothing))
  await expect(calls.hear(lose, ship)).rejects.toThrow(LockLostError)
  await expect(calls.extend(lose, ship)).rejects.toThrow(LockLostError)
  expect(ship).not.toHaveBeenCalled()
})

test('redlock hears of a lost key only after another program has the lock', async () => {
  const [calls, ship] = [example.withRedlock(redlock), vi.fn(nothing)]
  const seen: unknown[] = []
  const lose = async (signal) => {
    const [, rival] = await Promise.all([redis.flushall(), calls.tryOnce()])
    seen.push(rival !== undefined, signal.aborted)
    await untilAborted(signal).catch(() => seen.push(signal.error))
  }
  await expect(calls.hear(lose, ship)).rejects.toThrow(ExecutionError)
  expect([seen, ship.mock.calls]).toEqual([[true, false, expect.any(ExecutionError)], []])
})

test('a nested redlock fails after ten retries, 200 ms apart', async () => {
  const { run } = example.withRedlock(redlock)
  const error = await run(() => run(nothing)).catch((thrown) => thrown)
  expect([error.name, error.attempts.length]).toEqual(['ExecutionError', 11])
  expect(redlock.settings.retryDelay).toBe(200)
})

test('only code with both locks excludes the old code and the new', async () => {
  const { orders, others } = await openRoom()
  const patient = new Redlock([redis], { retryCount: -1, retryDelay: 10, retryJitter: 0 })
  await expectBridge(
    example.withRedlock(patient).run,
    (work) => example.withBoth(orders, patient, work),
    example.withHoldfast(others).run,
  )
})
