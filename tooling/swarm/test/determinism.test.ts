// @module-tag slow
import { expect, test } from 'vitest'
import { runSeed } from '../src/run/run-seed.ts'

const seeds = process.env['MODE'] === 'on-demand' ? [3, 7] : [7]

test.each(seeds)('seed %i played twice ends with one digest and no violation', async (seed) => {
  const first = await runSeed(seed)
  const second = await runSeed(seed)
  expect(first.failure).toBeUndefined()
  expect(second.digest).toBe(first.digest)
  expect(second.counts).toEqual(first.counts)
  expect((await runSeed(seed + 1)).digest).not.toBe(first.digest)
})
