import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { handOver } from '../../src/index.ts'
import { semaphorePartOf } from '../../src/internal.ts'
import { semaphore } from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'
import { turn } from '../support/setting.ts'
import { OFTEN, programs, times, turns } from './semaphore-programs.ts'

test('fills its slots, and starves neither a late program nor a caller that needs all', async () => {
  const { of, untilLocks } = await programs(21)
  const tokens = new Map<string, bigint>()
  const seen: number[] = []
  let [inside, isOver] = [0, false]
  const job = async ({ name, token }) => {
    expect(token).toBeGreaterThan(tokens.get(name) ?? 0n)
    tokens.set(name, token)
    inside += 1
    seen.push(inside)
    await turns(60 + (seen.length % 100))
    inside -= 1
  }
  const callers = times(80, async (at) => {
    while (!isOver) await of(at % 20, 40).request(job)
  })
  const median = () => seen.slice(-300).toSorted((a, b) => a - b)[150] ?? 0
  await expect.poll(() => (seen.length > 600 ? median() : 0), OFTEN).toBeGreaterThan(32)
  await of(20, 40).request(job)
  const beside = await of(0, 40).request({ weight: 40 }, () => inside)
  isOver = true
  await Promise.all(callers)
  expect(Math.max(...seen)).toBeLessThanOrEqual(40)
  expect(beside).toBe(0)
  await untilLocks(0)
})

test.each([8, 30])('of %i keeps the order across programs and weights', async (slots) => {
  const { of, untilLocks } = await programs(3)
  const held = await Promise.all(times(slots, () => of(0, slots).acquire()))
  const [order, calls] = [[], []]
  for (const [place, program] of [0, 0, 1, 2, 1, 1, 0, 2, 2, 0].entries()) {
    // No two neighbours fit together.
    calls.push(of(program, slots).request({ weight: place % 2 ? 1 : 3 }, () => order.push(place)))
    await untilLocks(2 * slots + place + 1)
  }
  await held[0].unlock()
  expect(await of(1, slots).tryAcquire()).toBeUndefined()
  for (const at of [2, 4]) await held[at].unlock()
  await Promise.all(calls)
  expect(order).toEqual(times(10, (at) => at))
})

test.each([
  [2, 8, 2],
  [20, 40, 1],
  [100, 200, 50],
  [1_000, 1_100, 20],
])(
  'costs less than three contended locks: %i slots, %i callers, %i programs',
  async (slots, callers, count) => {
    const { node, of, space } = await programs(count)
    const perJob = async (tasks: number, job) => {
      node.messages = 0
      await Promise.all(
        times(tasks, (at) =>
          job(at)
            .then(() => job(at))
            .then(() => job(at)),
        ),
      )
      return node.messages / (3 * tasks)
    }
    const ofLock = await perJob(8, (at) => space(at).request('plain', turn))
    const ofSlot = await perJob(callers, (at) => of(at, slots).request(() => delay(20)))
    expect(ofSlot).toBeLessThanOrEqual(3 * ofLock)
  },
)

test('says no with one request, and counts the slots of all holders', async () => {
  const { node, of, space } = await programs(2)
  const all = await of(0, 200).acquire({ weight: 200 })
  node.messages = 0
  expect([await of(1, 200).tryAcquire(), node.messages]).toEqual([undefined, 2])
  expect(await of(1, 200).inUse()).toBe(200)
  await all.unlock()
  await space(0).acquire('x/1')
  expect((await of(1, 200).tryAcquire())?.name).toBe('x/2')
  expect(await of(1, 200).inUse()).toBe(2)
})

test('finds the one slot that others leave', async () => {
  const { of, space } = await programs(2)
  const held = await Promise.all(times(40, (at) => space(0).acquire(`x/${at + 1}`)))
  expect(await of(1, 40).tryAcquire()).toBeUndefined()
  const calls = times(6, (at) => of(at, 40).request(({ name }) => name))
  await turns(300)
  await held[33].unlock()
  expect(await Promise.all(calls)).toEqual(times(6, () => 'x/34'))
  // The callers leave permits behind for a while, but no slot.
  expect(await of(0, 40).inUse()).toBe(39)
})

test.each([
  ['unlock of its handle', (slot) => slot.handle.unlock()],
  ['loss', (slot, cluster) => cluster.makeLost('s', slot.name)],
  ['conversion', (slot) => slot.convert('NL')],
  ['hand-over', (slot) => handOver(slot, { withinMs: 20 })],
  ['maxHoldMs', (slot) => once(slot.signal, 'abort').then(() => slot.release()), 20],
])('lets the next caller in after a slot ends by %s', async (_, end, maxHoldMs = 600_000) => {
  await using cluster = await testCluster()
  const two = semaphore(cluster.lockspace('s'), 'x', { slots: 2 })
  await two.acquire()
  const slot = await two.acquire({ maxHoldMs })
  const next = two.acquire()
  await end(slot, cluster)
  expect((await next).name).toBe(slot.name)
})

test('tells holders that a caller waits', async () => {
  const { of } = await programs(2)
  const held = [await of(0, 2).acquire(), await of(0, 2).tryAcquire()]
  for (const slot of held) slot.onBlocking(() => slot.release())
  expect((await of(1, 2).acquire({ weight: 2 })).held).toBe(true)
})

test('does not keep an owner from its own slots', async () => {
  const two = semaphore((await programs(1)).space(0).as('me'), 'x', { slots: 2 })
  for (const _ of [1, 2, 3]) expect((await two.acquire()).held).toBe(true)
})

test('ends the waits by timeout and signal, and leaves no request', async () => {
  const { of, untilLocks } = await programs(1)
  await Promise.all(times(20, () => of(0, 20).acquire()))
  const limits = [{ timeoutMs: 30 }, { signal: AbortSignal.timeout(10) }, { timeoutMs: 0 }]
  const errors = limits.map((one) =>
    of(0, 20)
      .acquire(one)
      .catch(({ name }) => name),
  )
  expect(await Promise.all(errors)).toEqual([
    'LockTimeoutError',
    'TimeoutError',
    'LockTimeoutError',
  ])
  await untilLocks(2 * 20)
})

test('gives free slots to all who do not wait', async () => {
  const { of } = await programs(2)
  const calls = times(6, (at) =>
    at < 3 ? of(at, 6).tryAcquire() : of(at, 6).acquire({ timeoutMs: 0 }),
  )
  expect((await Promise.all(calls)).map((slot) => slot?.held)).toEqual(times(6, () => true))
})

test('a caller that only tries asks for no slot too many, until its time is up', async () => {
  const { space } = await programs(2)
  await Promise.all(times(40, (at) => space(0).acquire(`x/${at + 1}`)))
  const own = space(1)
  const tryAcquire = own.tryAcquire.bind(own)
  let [open, most] = [0, 0]
  own.tryAcquire = (...given) => {
    open += 1
    most = Math.max(most, open)
    return tryAcquire(...given).finally(() => (open -= 1))
  }
  const mostAtOnce = async (size: number, options) => {
    most = 0
    expect(await semaphore(own, 'x', { slots: size }).tryAcquire(options)).toBeUndefined()
    return most
  }
  expect(await mostAtOnce(40, {})).toBe(1)
  expect(await mostAtOnce(40, { weight: 2 })).toBe(2)
  expect(await mostAtOnce(16, { timeoutMs: 0 })).toBe(1)
  expect(await mostAtOnce(40, { timeoutMs: 0 })).toBeGreaterThan(16)
})

test('a list of locks shows its size, its use and its waiting callers', async () => {
  const { node, of, space } = await programs(2)
  await using operator = await node.connect()
  const row = async () => {
    const parts = (await operator.locks()).flatMap((lock) => semaphorePartOf(lock) ?? [])
    const sum = (key: string) => parts.reduce((total, part) => total + part[key], 0)
    const titles = new Set(parts.map(({ name, slots }) => `${name} of ${slots}`))
    return [...titles, sum('inUse'), sum('waiting')]
  }
  await space(0).acquire('order/1')
  await Promise.all(times(6, (at) => of(at, 12).acquire({ weight: 2 })))
  await expect.poll(row).toEqual(['x of 12', 12, 0])
  void Promise.allSettled(times(5, (at) => of(at, 12).acquire({ weight: 1 + at })))
  await expect.poll(row).toEqual(['x of 12', 12, 5])
})
