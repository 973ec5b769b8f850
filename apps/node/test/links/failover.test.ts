// @module-tag extended
/** A busy program has one connection to each node, and its locks survive the end of any. */
import { expect, test, vi } from 'vitest'
import { FirstLeases } from '../../src/machine/sessions/first-leases.ts'
import {
  connectTo,
  holdAll,
  namesOf,
  nodeOf,
  pairs,
  useNodes,
  warm,
  watchSockets,
} from '../support/busy-programs.ts'

useNodes()

test('a busy program has one connection to each node', async () => {
  const socketsTo = watchSockets()
  await holdAll(await warm(), namesOf('held'))
  expect([0, 1, 2].map((at) => socketsTo(at).length)).toEqual([1, 1, 1])
})

test.each([
  ['its home', 0],
  ['a link', 2],
])('a program keeps all its locks when the connection of %s breaks', async (_, at) => {
  const socketsTo = watchSockets()
  const locks = await holdAll(await warm(), namesOf('held'))
  const before = new Set(locks.map(({ handle }) => handle.session))
  expect(before.size).toBe(3)
  socketsTo(at)[0].destroy()
  await expect.poll(() => locks.some(({ handle }) => before.has(handle.session))).toBe(false)
  expect(new Set(locks.map(nodeOf)).size).toBe(1)
  const rival = await connectTo(1, { direct: false })
  for (const { name, held } of locks)
    expect([held, await rival.lockspace('s').tryAcquire(name)]).toEqual([true, undefined])
  await Promise.all(locks.map((lock) => lock.unlock()))
  await holdAll(rival, namesOf('held'))
})

test('a program with one address goes on to another node when its own gives no lease', async () => {
  let refusing: unknown
  vi.spyOn(FirstLeases.prototype, 'admits').mockImplementation(function () {
    refusing ??= this
    return this !== refusing
  })
  expect(await pairs(await connectTo(2), ['a'])).not.toContain('n3')
})
