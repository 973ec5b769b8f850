// @module-tag slow
import { expect, test } from 'vitest'
import { runSeed } from '../src/run/run-seed.ts'
import { storeMinority } from '../src/schedules/sessions/store-minority.ts'
import { storeCopies } from '../src/schedules/store/store-copies.ts'
import { storeDeaths } from '../src/schedules/store/store-deaths.ts'
import { storeFailovers } from '../src/schedules/store/store-failovers.ts'
import { storeRaces } from '../src/schedules/store/store-races.ts'

// These rules are about the powers of nodes, so the worlds need no clients.
test.each([
  ...[...storeRaces, ...storeCopies, ...storeFailovers, ...storeDeaths, ...storeMinority].map(
    ({ name }) => name,
  ),
  'store-away',
  'record-goes-back',
])('a cluster on a store keeps its guarantees in the script %s', async (schedule) => {
  const { failure, counts } = await runSeed(1, {
    schedule,
    change: (options) => ({ ...options, clients: [] }),
  })
  expect(failure).toBeUndefined()
  expect(counts.rounds).toBeGreaterThan(0)
  expect(counts.viewChanges).toBeGreaterThan(1)
})
