import { LockDeadlockError } from '@holdfast/client'
import { fileLocks } from '@holdfast/client/files'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { MemoryNodes, patient } from '../support/memory-nodes.ts'

const nodes = new MemoryNodes()
let clusters = []
beforeAll(async () => {
  clusters = await Promise.all((await nodes.startAll(patient)).map((node) => node.connect()))
})
afterAll(() => nodes.close())

const openAtEach = (name) => Promise.all(clusters.map((cluster) => fileLocks(cluster).open(name)))
const byte = (start) => ({ mode: 'write', start, length: 1 })

test('a circle of waiters on three nodes ends with one deadlock error', async () => {
  const files = await openAtEach('circle')
  for (const [at, file] of files.entries()) await file.lock(byte(2 * at))
  const ends = await Promise.allSettled(
    files.map((file, at) => file.lock(byte((2 * at + 2) % 6)).finally(() => file.close())),
  )
  const errors = ends.flatMap(({ reason }) => reason ?? [])
  expect(errors.map(LockDeadlockError.is)).toEqual([true])
})

test('a circle through two files is found when each task has one owner', async () => {
  const [a, b] = [await fileLocks(clusters[0]).open('a'), await fileLocks(clusters[1]).open('b')]
  await Promise.all([a.lock(byte(0)), b.lock(byte(0))])
  await expect(a.openAlso('a')).rejects.toThrow('this owner has files/a open already')
  const lockBoth = async (file, other) => {
    await using _ = file
    await using second = await file.openAlso(other)
    await second.lock(byte(0))
  }
  const ends = await Promise.allSettled([lockBoth(a, 'b'), lockBoth(b, 'a')])
  expect(ends.flatMap(({ reason }) => reason ?? []).map(LockDeadlockError.is)).toEqual([true])
})

test('of two readers that both want to write, one gets a deadlock error and keeps its range', async () => {
  const [a, b] = await openAtEach('upgrade')
  const upgrade = async (file) => {
    const error = await file.lock(byte(5)).then(() => undefined, String)
    const { held } = file
    await file.close()
    return error && { error, held }
  }
  for (const file of [a, b]) await file.lock({ mode: 'read', start: 0, length: 10 })
  expect((await Promise.all([a, b].map(upgrade))).filter(Boolean)).toEqual([
    {
      error: expect.stringMatching(/^LockDeadlockError/),
      held: [{ mode: 'read', start: 0, length: 10 }],
    },
  ])
})

test.each([
  ['a change to reading', (file) => file.lock({ mode: 'read', start: 0, length: 10 })],
  ['an unlock of a part', (file) => file.unlock({ start: 5, length: 5 })],
  ['a split', (file) => file.unlock({ start: 5, length: 1 })],
])('%s has reached the master when the call ends', async (name, giveUp) => {
  const [atMaster, far] = await openAtEach(name)
  await atMaster.lock(byte(100))
  await far.lock({ mode: 'write', start: 0, length: 10 })
  nodes.slowDown('n2', 30)
  await giveUp(far)
  expect(await atMaster.tryLock({ mode: 'read', start: 5, length: 1 })).toBeTruthy()
  nodes.slowDown(undefined, 0)
})
