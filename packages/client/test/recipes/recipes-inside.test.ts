/** A recipe that is called from its own function. */
import { setTimeout as delay } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import type { Lockspace } from '../../src/lockspace/lockspace.ts'
import {
  leaderElection,
  readWriteLock,
  requestAll,
  runOnce,
  semaphore,
} from '../../src/recipes/index.ts'
import { createEngineNode } from '../support/engine-node.ts'

type Recipe = (space: Lockspace, body: () => unknown) => Promise<unknown>

const read: Recipe = (space, body) => readWriteLock(space, 'x').read(body)
const write: Recipe = (space, body) => readWriteLock(space, 'x').write(body)
const readAll: Recipe = (space, body) => requestAll(space, ['x', 'y'], body, { mode: 'PR' })
const all: Recipe = (space, body) => requestAll(space, ['x', 'y'], body)
const slot: Recipe = (space, body) => semaphore(space, 'x', { slots: 1 }).request(body)
const lead: Recipe = (space, body) => leaderElection(space, 'x').lead('me', body)
const once: Recipe = (space, body) => runOnce(space, 'x', body, { atLeastMs: 0, takeOver: true })

test.each([read, readAll])(
  'a read inside a read passes a writer that waits (%#)',
  async (recipe) => {
    const node = createEngineNode()
    const [mine, theirs] = [await node.connect(), await node.connect()]
    const order: string[] = []
    const inside = Promise.withResolvers<void>()
    const writing = inside.promise.then(() =>
      write(theirs.lockspace('s'), () => order.push('write')),
    )
    await recipe(mine.lockspace('s'), async () => {
      const before = node.lockCount
      inside.resolve()
      await expect.poll(() => node.lockCount).toBe(before + 1)
      await recipe(mine.lockspace('s'), () => order.push('read'))
    })
    await writing
    expect(order).toEqual(['read', 'write'])
  },
)

describe.concurrent.each([
  ['a write in a write', write, write],
  ['a write in a read', read, write],
  ['a read in a write', write, read],
  ['requestAll', all, all],
  ['a semaphore', slot, slot],
  ['lead', lead, lead],
  ['runOnce', once, once],
])('%s', (_, outer, inner) => {
  test('rejects when the function awaits it', async ({ expect }) => {
    const node = createEngineNode()
    const cluster = await node.connect()
    const nested = outer(cluster.lockspace('s'), async () => {
      await Promise.all([inner(cluster.lockspace('s'), () => 0).finally(() => 0)])
    })
    await expect(nested).rejects.toMatchObject({ code: 'lock-deadlock' })
    await expect.poll(() => node.busyCount).toBe(0)
  })

  test('waits for its turn when the function only starts it', async ({ expect }) => {
    const space = (await createEngineNode().connect()).lockspace('s')
    let later: Promise<unknown> | undefined
    await outer(space, async () => {
      // This function awaits the call, but has another lock.
      later = readWriteLock(space, 'other').write(() => inner(space, () => 0))
      await delay(200)
    })
    await expect(later).resolves.toBeDefined()
  })
})

test('a semaphore lets a function take a second slot, and fails one caller when all wait for that', async () => {
  const two = semaphore((await createEngineNode().connect()).lockspace('s'), 'x', { slots: 2 })
  const busy = await two.acquire()
  const nested = two.request(() => two.request(() => 'done'))
  await delay(200)
  await busy.unlock()
  expect(await nested).toBe('done')

  const bothInside = Promise.withResolvers<void>()
  let inside = 0
  const visit = async () => {
    inside += 1
    if (inside === 2) bothInside.resolve()
    await bothInside.promise
    return await two.request(() => 'done')
  }
  const ends = [0, 1].map(() => two.request(visit).catch(({ code }) => code))
  expect((await Promise.all(ends)).toSorted()).toEqual(['done', 'lock-deadlock'])
})

test('the same name in another cluster is another lock', async () => {
  const [one, other] = [await createEngineNode().connect(), await createEngineNode().connect()]
  const busy = await other.lockspace('s').acquire('x')
  const nested = write(one.lockspace('s'), () => write(other.lockspace('s'), () => 'done'))
  await delay(200)
  await busy.unlock()
  expect(await nested).toBe('done')
})

test('reads that each start the next one do not starve a writer', async () => {
  const node = createEngineNode()
  const [mine, theirs] = [await node.connect(), await node.connect()]
  let reads = 0
  let hasWritten = false
  const crawl = (): Promise<unknown> =>
    read(mine.lockspace('s'), async () => {
      reads += 1
      if (!hasWritten && reads < 200) void crawl()
      await delay(10)
    })
  await crawl()
  await write(theirs.lockspace('s'), () => {
    hasWritten = true
  })
  expect(reads).toBeLessThan(200)
})

test('a read that outlives the read that started it can await a further one', async () => {
  const node = createEngineNode()
  const [mine, theirs] = [
    (await node.connect()).lockspace('s'),
    (await node.connect()).lockspace('s'),
  ]
  const outerEnd = Promise.withResolvers<void>()
  let later: Promise<unknown> | undefined
  let writing: Promise<unknown> | undefined
  await read(mine, () => {
    later = read(mine, async () => {
      await outerEnd.promise
      writing = write(theirs, () => 'wrote')
      await theirs.whoHas('x')
      return await read(mine, () => 'read')
    })
  })
  outerEnd.resolve()
  expect([await later, await writing]).toEqual(['read', 'wrote'])
})

test('a nested call with a time limit ends by that limit', async () => {
  const lock = readWriteLock((await createEngineNode().connect()).lockspace('s'), 'x')
  const nested = lock.read(() => lock.write(() => 0, { timeoutMs: 200 }))
  await expect(nested).rejects.toMatchObject({ code: 'lock-timed-out' })
})
