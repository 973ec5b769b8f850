// @module-tag slow
import { expect, test } from 'vitest'
import { runSeed } from '../src/run/run-seed.ts'

test.each(['all-crash-in-grace', 'all-crash-on-store'])(
  'clients keep their locks in the script %s',
  async (schedule) => {
    const { failure, counts } = await runSeed(2, { schedule })
    expect(failure).toBeUndefined()
    expect(counts.reclaimedLocks).toBeGreaterThan(0)
    expect(counts.settledReadings).toBeGreaterThan(0)
  },
)

test.each([
  ['on an empty store', 'record-lost-in-grace'],
  ['after a view without members', 'view-in-grace'],
  ['when those leave', 'oldest-leave-in-grace'],
])('new nodes wait for the grace of the last ones %s', async (_, schedule) => {
  const { failure, counts } = await runSeed(2, { schedule })
  expect(failure).toBeUndefined()
  expect(counts.rounds).toBeGreaterThan(0)
})

test('a client that lies in its reclaims gets nothing, and the others notice nothing', async () => {
  const { failure, counts } = await runSeed(2, { schedule: 'lying-client' })
  expect(failure).toBeUndefined()
  expect(counts.lies).toBeGreaterThan(20)
})

test.each([
  ['an adopter fails over with its unlock in flight', 25_374_548_580_986],
  ['a call that a recovery has held back closes a cycle', 68_510_705],
  ['a slow node falls twenty views behind', 69_210_226],
  ["late packets of a node's first admission arrive after its second", 87_008_692],
  ['a client unlocks between two stalls, and keeps its session', 87_008_060],
  ['the unlock of a parent overtakes that of its subtree', 89_008_700],
  ['a master refuses the reclaim of a parent, and accepts that of its child', 91_000_295],
  ['the last old member leaves during a grace period, just after a node has joined', 130_500_387],
])('a world is clean in which %s', async (_, seed) => {
  expect((await runSeed(seed)).failure).toBeUndefined()
})

test.each([1, 2, 3, 4])(
  'a node that is admitted twice loses no message (seed %i)',
  async (seed) => {
    const { failure, counts } = await runSeed(seed, { schedule: 'admitted-twice' })
    expect(failure).toBeUndefined()
    expect(counts.rounds).toBeGreaterThan(0)
  },
)
