// @module-tag slow
/** Cycles through a task that waits in the local queue of a cache. */
import { setTimeout as delay } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import { LockDeadlockError } from '../../src/index.ts'
import { lockedCache } from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'

vi.setConfig({ maxConcurrency: 20 })

const ON = { detectDeadlocks: true }
const nothing = () => undefined
const cacheOf = (program) =>
  lockedCache(program.lockspace('s'), 'cache', { load: () => ({}), flush: nothing })

test.concurrent.each([
  ['another', 'write', 'read', 'read'],
  ['another', 'read', 'write', 'write'],
  ['another', 'read', 'write', 'read'],
  ['this', 'write', 'read', 'read'],
  ['this', 'read', 'write', 'read'],
  ['this', 'read', 'read', 'write'],
  ['this', 'write', 'read', 'flush'],
])('one victim: %s program is in a %s, a %s waits, and a %s behind it', async (...words) => {
  const [whose, first, second, third] = words
  await using one = await testCluster(ON)
  const other = whose === 'this' ? one : await one.connect(ON)
  const ours = cacheOf(one)
  const theirs = whose === 'this' ? ours : cacheOf(other)
  const [hasCache, hasLock] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const holder = theirs[first](async () => {
    hasCache.resolve()
    await hasLock.promise
    await other.lockspace('s').request('x', nothing)
  })
  await hasCache.promise
  const bystander = ours[second](nothing)
  const crossing = one.lockspace('s').request('x', async () => {
    hasLock.resolve()
    await ours[third](nothing)
  })
  const ends = await Promise.allSettled([holder, crossing])
  await bystander
  expect(ends.flatMap(({ reason }) => reason ?? [])).toEqual([expect.any(LockDeadlockError)])
})

test.concurrent('a long wait behind a load is no deadlock, and evicts no reader', async () => {
  await using one = await testCluster(ON)
  const drop = vi.fn()
  const store = { load: () => ({}), flush: nothing, drop }
  const theirs = lockedCache((await one.connect(ON)).lockspace('s'), 'cache', store)
  const ours = lockedCache(one.lockspace('s'), 'cache', { ...store, load: () => delay(2_000, {}) })
  await theirs.read(nothing)
  await Promise.all([ours.read(nothing), one.lockspace('s').request('x', () => ours.read(nothing))])
  expect(drop).not.toHaveBeenCalled()
  await Promise.all([ours.release(), theirs.release()])
})
