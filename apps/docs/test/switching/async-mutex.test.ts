// @module-tag extended
/** from-async-mutex.md, with the package async-mutex. */
import { E_CANCELED, E_TIMEOUT, withTimeout } from 'async-mutex'
import { LockTimeoutError } from 'holdfast'
import { semaphore } from 'holdfast/recipes'
import { describe, expect, test } from 'vitest'
import * as example from '../../examples/switching/async-mutex.ts'
import {
  enter,
  expectBridge,
  expectGuards,
  expectOrder,
  expectTurns,
  nothing,
  openRoom,
} from './room.ts'

const sides = {
  async 'async-mutex'() {
    const mutex = example.setUp()
    const isFree = async () => !mutex.isLocked()
    const errors = { late: E_TIMEOUT, cancelled: E_CANCELED }
    return { calls: example.withMutex(mutex), isFree, queued: nothing, ...errors }
  },
  async Holdfast() {
    const { orders, isFree, queued } = await openRoom()
    const errors = { late: LockTimeoutError, cancelled: 'This operation was aborted' }
    return { calls: example.withHoldfast(orders), isFree, queued, ...errors }
  },
}

describe.each(Object.entries(sides))('%s', (_, open) => {
  test('runs a function under a lock, takes and unlocks', async () => {
    const { calls, isFree } = await open()
    for (const guard of [calls.run, calls.take, calls.wait]) await expectGuards(guard, isFree)
  })

  test('serves waiters in order', async () => {
    const { calls, queued } = await open()
    await expectOrder(Array(4).fill(calls.run), queued)
  })

  test('tries once, waits with a limit, and cancels a wait', async () => {
    const { calls, isFree, late, cancelled } = await open()
    expect([await calls.tryOnce(), await calls.tryOnce()]).toEqual([expect.anything(), undefined])
    await expect(calls.wait(nothing)).rejects.toThrow(late)
    await expect(calls.cancel(nothing)).rejects.toThrow(cancelled)
    expect(await isFree()).toBe(false)
  })

  test('looks at a lock, and waits until it is free', async () => {
    const { calls } = await open()
    await expectGuards(calls.run, async () => !(await calls.isLocked()))
    await expectTurns(calls.run, (work) => calls.untilFree().then(work))
  })

  test('admits three callers to a semaphore', async () => {
    const exports = (await open()).calls.few()
    const two = [await enter(exports), await enter(exports)]
    await expectTurns(exports, exports)
    for (const one of two) await one.leave()
  })
})

test('two programs have their own mutexes and semaphores, but share those of Holdfast', async () => {
  const programs = [example.withMutex(example.setUp()), example.withMutex(example.setUp())]
  const guards = programs.flatMap(({ run, few }) => [run, ...Array(3).fill(few())])
  expect(await Promise.all(guards.map(enter))).toHaveLength(8)

  const room = await openRoom()
  const [first, second] = [example.withHoldfast(room.orders), example.withHoldfast(room.others)]
  await expectTurns(first.run, second.run)
  const two = [await enter(first.few()), await enter(first.few())]
  await expectTurns(first.few(), second.few())
  for (const one of two) await one.leave()
})

test('a nested call waits for its own mutex', async () => {
  const mutex = example.setUp()
  const nested = () => withTimeout(mutex, 50).runExclusive(nothing)
  await expect(mutex.runExclusive(nested)).rejects.toThrow(E_TIMEOUT)
})

test('a priority passes earlier waiters of a mutex, and none of Holdfast', async () => {
  const mutex = example.setUp()
  const served: number[] = []
  const priorities = [0, 1, 200]
  await Promise.all(priorities.map((one) => mutex.runExclusive(() => served.push(one), one)))
  expect(served).toEqual([0, 200, 1])

  const { orders, queued } = await openRoom()
  const guards = priorities.map(
    (priority) => (work) => orders.request('order/42', { priority }, work),
  )
  await expectOrder(guards, queued)
})

test("Holdfast's semaphore takes a weight, and refuses a priority", async () => {
  const exports = semaphore((await openRoom()).orders, 'exports', { slots: 3 })
  await using _two = await exports.acquire({ weight: 2 })
  expect(await exports.tryAcquire({ weight: 2 })).toBeUndefined()
  await expect(exports.acquire({ priority: 2 })).rejects.toThrow(TypeError)
})

test('a kept lock stays with its program, and still lets tasks and programs take turns', async () => {
  const room = await openRoom()
  const [first, second] = [example.withHoldfast(room.orders), example.withHoldfast(room.others)]
  await first.keep(nothing)
  expect(await second.isLocked()).toBe(true)
  await expectTurns(first.keep, first.keep)
  await expectTurns(first.keep, second.keep)
})

test('only code with both locks excludes the old code and the new', async () => {
  const [{ orders }, mutex] = [await openRoom(), example.setUp()]
  await expectBridge(
    example.withMutex(mutex).run,
    (work) => example.withBoth(orders, mutex, work),
    example.withHoldfast(orders).run,
  )
})
