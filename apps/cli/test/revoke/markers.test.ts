/** No purge takes a marker of `runOnce`. An operator removes one by its name. */
import { handOver } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { testCluster } from '@holdfast/client/testing'
import { expect, test } from 'vitest'
import { startOneNode } from '../support/one-node.ts'
import { startCommand } from '../support/running.ts'

const connectAs = await startOneNode()
const dueAt = Date.now()
const isMarked = async (space, job: string): Promise<boolean> =>
  (await space.tryAcquire(`${job}/ran`)) === undefined

/** Leaves the marker of `job`, that of `old` as an orphan, and a ticket and two orphans that are no markers. */
async function leaveAll(space): Promise<void> {
  const range = { start: dueAt, end: dueAt + 3_600_000 }
  await runOnce(space, 'job', () => undefined, { dueAt, atLeastMs: 3_600_000 })
  await handOver(await space.acquire('order'), { withinMs: 3_600_000 })
  for (const [name, options] of [['old/ran', { range }], ['plain/ran'], ['file', { range }]])
    await (await space.acquire(name, options)).handle.unlock({ orphan: true })
}

test.each([
  ['a node', () => connectAs('app')],
  ['testCluster', testCluster],
])('a purge on %s frees all but the markers', { tags: 'slow' }, async (name, open) => {
  await using cluster = await open()
  const space = cluster.lockspace(name)
  await leaveAll(space)
  expect([await space.purge(), await cluster.purge()]).toEqual([3, 0])
  expect([await isMarked(space, 'job'), await isMarked(space, 'old')]).toEqual([true, true])
})

test.each([
  ['job', 'a', ['job', '--space', 'a']],
  ['job', 'b', ['b/job']],
  ['job', 'c', ['job/ran', '--space', 'c']],
  ['old', 'd', ['old/ran', '--space', 'd']],
])('`release` removes the marker of %s in %s as %j', { tags: 'slow' }, async (job, name, words) => {
  await using cluster = await connectAs('app')
  const space = cluster.lockspace(name)
  await leaveAll(space)
  const { ended } = startCommand(['release', ...words, '--force', '--yes'])
  expect(await ended).toMatchObject({ code: 0 })
  expect(await isMarked(space, job)).toBe(false)
})
