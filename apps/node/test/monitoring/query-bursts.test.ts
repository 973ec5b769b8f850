// @module-tag extended
/** Queries give complete answers under load. */
import { expect, test } from 'vitest'
// @boundaries-ignore An embedded program has no links, and so makes no flush of its own.
import { Flushes } from '../../../../packages/session/src/links/flushes.ts'
import { namesOf } from '../support/busy-programs.ts'
import { MemoryNodes, patient } from '../support/memory-nodes.ts'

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
  const { home } = locks[0].handle
  const flushes = new Flushes((_, filter, onAnswer, now) => {
    const query = { kind: 'query', what: 'locks', scope: 'cluster', limit: 1, filter }
    void home.ask(query).then((answer) => onAnswer(answer, now))
  })
  const readers = locks.map(async (lock) => {
    await lock.convert('PR')
    await new Promise((resolve) => flushes.add(home, lock.handle.resource, resolve, 0))
    return await near.lockspace('s').tryAcquire(lock.name, { mode: 'PR' })
  })
  expect((await Promise.all(readers)).filter(Boolean).length).toBe(200)
})

test('no held lock is called free during a failover', async () => {
  await using memory = new MemoryNodes()
  const [n1, n2, n3] = await memory.startAll({ timing: 'default' })
  const names = namesOf('a', 30)
  const doomed = (await n3.connect()).lockspace('s')
  await Promise.all(names.map((name) => doomed.acquire(name, { mode: 'NL' })))
  await using cluster = await n1.connect()
  const space = cluster.lockspace('s')
  await using holder = await n2.connect()
  const locks = await Promise.all(names.map((name) => holder.lockspace('s').acquire(name)))
  memory.slowDown('n2', 100)
  await n3.close()
  const holders = await Promise.all(names.map((name) => space.whoHas(name)))
  expect(names.filter((_, at) => locks[at].held && holders[at] === undefined)).toEqual([])
})
