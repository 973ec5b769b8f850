// @module-tag extended
/** A busy program leaves a lockspace with all its locks, or with none, wherever it has taken them. */
import { LockLostError } from '@holdfast/client'
import { expect, test } from 'vitest'
import {
  connectTo,
  holdAll,
  namesOf,
  nodeOf,
  nodes,
  useNodes,
  warm,
} from '../support/busy-programs.ts'

useNodes()

test('a refused leave keeps the NL locks on all connections', { tags: 'slow' }, async () => {
  const cluster = await warm()
  const locks = await holdAll(cluster, namesOf('idle'))
  const used = locks.find((lock) => nodeOf(lock) === 'n1')
  await Promise.all(locks.filter((lock) => lock !== used).map((lock) => lock.convert('NL')))
  const space = await cluster.openLockspace('s')
  await expect(space.leave({ force: 'idle' })).rejects.toThrow('in this lockspace')
  expect(locks.filter(({ held }) => !held)).toEqual([])
})

test.each(['kept', 'unlock', 'convert'])(
  'so it does when a link is giving up its last lock: %s',
  async (way) => {
    const cluster = await warm()
    const locks = await holdAll(cluster, namesOf('idle'))
    const [used, last] = ['n1', 'n2'].map((node) => locks.find((lock) => nodeOf(lock) === node))
    const idle = locks.filter((lock) => lock !== used && lock !== last)
    await Promise.all(idle.map((lock) => lock.convert('NL')))
    if (way === 'kept') {
      await last.unlock()
      await (await cluster.lockspace('s').acquire(last.name, { keep: true })).unlock()
    }
    const space = await cluster.openLockspace('s')
    const giving = way === 'convert' ? last.convert('NL') : last.unlock()
    await expect(space.leave({ force: 'idle' })).rejects.toThrow('in this lockspace')
    await giving
    expect(idle.filter(({ held }) => !held)).toEqual([])
  },
)

/** A program with NL locks on all its connections, which has opened their lockspace afterwards. */
async function withIdleLocks() {
  const cluster = await warm()
  const locks = await holdAll(cluster, namesOf('idle'))
  await Promise.all(locks.map((lock) => lock.convert('NL')))
  const takenAt = Map.groupBy(locks, nodeOf)
  const at = (node) => takenAt.get(node)[0]
  return { cluster, locks, at, space: await cluster.openLockspace('s') }
}

test('opening a lockspace brings its locks to the home', async () => {
  const { locks } = await withIdleLocks()
  expect(locks.map((lock) => [nodeOf(lock), lock.held])).toEqual(Array(30).fill(['n1', true]))
})

test.each(['n1', 'n2', 'n3'])(
  'a conversion of a lock from %s just before the leave refuses it, and all NL locks stay',
  async (node) => {
    const { locks, at, space } = await withIdleLocks()
    const converting = at(node).convert('EX')
    // Only the home grants at once. Another master would still have the conversion when the leave comes.
    if (node !== 'n1') await converting
    await expect(space.leave({ force: 'idle' })).rejects.toThrow('has 1 lock in this lockspace')
    await converting
    expect(locks.filter(({ held }) => !held)).toEqual([])
  },
)

test('a refused leave keeps the lockspace open, and counts the locks of all connections', async () => {
  const { locks, at, space } = await withIdleLocks()
  const [first, ...others] = ['n1', 'n2', 'n3'].map(at)
  await Promise.all(
    locks.filter((one) => ![first, ...others].includes(one)).map((one) => one.unlock()),
  )
  await first.convert('EX')
  void first.unlock()
  await expect(space.leave()).rejects.toThrow('has 2 locks in this lockspace')
  for (const lock of others) void lock.unlock()
  await space.leave()
})

test('an idle leave ends the waiting calls of all connections, and the values stay valid', async () => {
  const { locks, space } = await withIdleLocks()
  await using rival = await nodes[0].connect()
  const theirs = await holdAll(rival, namesOf('idle'))
  const ends = locks.map((lock) => lock.handle.convert('EX'))
  await Promise.all(locks.map(({ name }) => space.whoHas(name)))
  await space.leave({ force: 'idle' })
  for (const lock of theirs) lock.release()
  expect(new Set((await Promise.all(ends)).map(({ outcome }) => outcome))).toEqual(
    new Set(['lost']),
  )
  const next = (await connectTo(1)).lockspace('s')
  for (const { name } of locks)
    expect((await next.acquire(name, { useValue: true })).value).toMatchObject({ valid: true })
})

test('a request behind a conversion is discarded, too', async () => {
  const { cluster, at, space } = await withIdleLocks()
  const lock = at('n2')
  void lock.handle.convert('CR')
  const asking = space.acquire(lock.name)
  const leaving = space.leave({ force: 'discard' })
  await expect(asking).rejects.toThrow(LockLostError)
  await leaving
  // A leave does not wait for the master's answer to a pending request.
  const filter = { resource: { space: 's', name: lock.name } }
  await expect.poll(() => Array.fromAsync(cluster.locks({ filter }))).toEqual([])
})

test.each(['unused', 'idle'])(
  'a request just after a leave with %s comes after it',
  async (force) => {
    const { cluster, locks, space } = await withIdleLocks()
    for (const lock of locks) void lock.unlock()
    const leaving = space.leave({ force })
    const later = await holdAll(cluster, namesOf('later'))
    await leaving
    expect(later.filter(({ held }) => !held)).toEqual([])
  },
)

test('a leave also frees the locks that an embedded program has kept through a drain', async () => {
  await using operator = await nodes[1].connect()
  await using embedded = await nodes[0].connect()
  const early = await embedded.lockspace('left').acquire('early', { mode: 'NL' })
  await operator.order('drain n1')
  await expect.poll(() => embedded.canGrant).toBe(false)
  await operator.order('resume n1')
  const late = await embedded.lockspace('left').acquire('late', { mode: 'NL' })
  expect(late.handle.session).toBe(early.handle.session)
  await (await embedded.openLockspace('left')).leave({ force: 'idle' })
  expect([early, late].map(({ signal }) => signal.reason?.reason)).toEqual(
    Array(2).fill('lockspace-left'),
  )
})
