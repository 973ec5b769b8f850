import { expect, it } from 'vitest'
import { waitForLease } from '../examples/alone.ts'
import { story } from '../examples/sharded.ts'

it('a cluster of one may act within a second', () => {
  expect(waitForLease()).toBeLessThan(1000)
})

it('each shard has exactly one owner, before and after a death, and never two', () => {
  const { before, after, clashes } = story()
  for (const owned of [before, after]) expect(owned.reduce((sum, count) => sum + count)).toBe(64)
  expect(before).not.toContain(0)
  expect(clashes).toBe(0)
})
