// @module-tag extended
/** Holdfast's side of the differences that several pages name. The test of each page has the other side. */
import { setTimeout as delay } from 'node:timers/promises'
import { LockLostError, LockTimeoutError, OrphanNotFoundError } from 'holdfast'
import { expect, onTestFinished, test, vi } from 'vitest'
import * as example from '../../examples/switching/any-lock.ts'
import { withHoldfast } from '../../examples/switching/redlock.ts'
import { enter, expectGuards, expectOrder, nothing, openRoom } from './room.ts'

test('the set-up reaches a node', { tags: 'slow' }, async () => {
  const room = await openRoom()
  const { cluster, orders } = await example.setUp(room.node.address)
  onTestFinished(() => cluster.close())
  await expectGuards(withHoldfast(orders).run, room.isFree)
})

test('waiters are served in order, and each has a higher fencing token', {
  tags: 'slow',
}, async () => {
  const room = await openRoom()
  const tokens: bigint[] = []
  const guards = [room.orders, room.others, room.orders, room.others].map(
    (space) => (work) => space.request('order/42', ({ token }) => tokens.push(token) && work()),
  )
  await expectOrder(guards, room.queued)
  expect(tokens.map((token, at) => at === 0 || token > tokens[at - 1])).toEqual(Array(4).fill(true))
})

test('the signal of a lost lock aborts before the next grant, and the function runs on', {
  tags: 'slow',
}, async () => {
  const room = await openRoom()
  const holder = await enter(withHoldfast(room.orders).run)
  const next = room.others.request('order/42', () => holder.signal.aborted)
  await room.queued(1)
  await room.revoke()
  expect(await next).toBe(true)
  await expect(holder.leave()).rejects.toThrow(LockLostError)
})

test('a nested request waits for its own lock', async () => {
  const { orders } = await openRoom()
  const nested = () => orders.request('order/42', { timeoutMs: 50 }, nothing)
  await expect(orders.request('order/42', nested)).rejects.toThrow(LockTimeoutError)
})

test('no time ends a forgotten lock, a nested wait, or a circle without owners', async () => {
  const room = await openRoom()
  const ended = vi.fn()
  await room.orders.acquire('forgotten')
  room.orders.request('nested', () => room.orders.request('nested', nothing)).then(ended, ended)
  await Promise.all([room.orders.acquire('a'), room.others.acquire('b')])
  for (const waiting of [room.orders.acquire('b'), room.others.acquire('a')])
    waiting.then(ended, ended)
  // Longer than redlock's retries, the search for deadlocks, and the trust in a silent program.
  await delay(4_000)
  expect([await room.isFree('forgotten'), ended.mock.calls]).toEqual([false, []])
})

test('a ticket keeps the lock busy after its program has ended, and works once', {
  tags: 'slow',
}, async () => {
  const room = await openRoom()
  const send = vi.fn(async (_ticket: string) => undefined)
  await example.giveAway(room.orders, send)
  await room.cluster.close()
  expect(await room.isFree()).toBe(false)
  const takeOver = (work) => example.takeOver(room.others, send.mock.calls[0][0], work)
  const worker = await enter(takeOver)
  await expect(takeOver(nothing)).rejects.toThrow(OrphanNotFoundError)
  await worker.leave()
  expect(await room.isFree()).toBe(true)
})

test('the unit test passes for code that waits with a limit, and fails for code without a lock', async () => {
  await example.unitTest((orders) => withHoldfast(orders).wait(nothing))
  await expect(example.unitTest(async () => 'billed')).rejects.toThrow('Missing expected rejection')
})

test('a name is a text of at most 255 bytes', async () => {
  const { orders } = await openRoom()
  await orders.request('x'.repeat(255), nothing)
  for (const name of [42, 42n, ['order/42'], 'x'.repeat(256)]) {
    await expect(orders.request(name, nothing)).rejects.toThrow(TypeError)
  }
})
