/** Queries give complete answers under load. */
import { expect, test } from 'vitest'
import { namesOf } from './busy-programs.ts'
import { MemoryNodes, patient } from './memory-nodes.ts'

test('bursts of queries by several programs exceed the limits of a node, and all succeed', async () => {
  await using memory = new MemoryNodes()
  const [n1, n2] = await memory.startAll(patient)
  await using holder = await n2.connect()
  for (let at = 0; at < 3; at += 1) await holder.lockspace('s').acquire('a', { mode: 'PR' })
  memory.slowDown('n2', 3)
  const askers = await Promise.all([1, 2, 3].map(() => n1.connect()))
  const burst = (ask) => Promise.all(Array.from({ length: 300 }, (_, at) => ask(askers[at % 3])))
  const holders = await burst((one) => one.lockspace('s').whoHas('a'))
  expect(holders).not.toContain(undefined)
  const lists = await burst(() => Array.fromAsync(askers[0].locks({ pageSize: 1 })))
  expect(new Set(lists.map(({ length }) => length))).toEqual(new Set([3]))
  await Promise.all(askers.map((one) => one.close()))
})

test('flushes wait for a slow master, however many they are', async () => {
  await using memory = new MemoryNodes()
  const [n1, n2] = await memory.startAll(patient)
  await using near = await n2.connect()
  await using far = await n1.connect()
  const names = namesOf('a', 200)
  await Promise.all(names.map((name) => near.lockspace('s').acquire(name, { mode: 'NL' })))
  const locks = await Promise.all(names.map((name) => far.lockspace('s').acquire(name)))
  memory.slowDown('n1', 100)
  const readers = locks.map(async (lock) => {
    await lock.convert('PR')
    await new Promise((resolve) => lock.handle.home.flush(lock.handle.resource, resolve))
    return await near.lockspace('s').tryAcquire(lock.name, { mode: 'PR' })
  })
  expect((await Promise.all(readers)).filter(Boolean).length).toBe(200)
})
