import { expect, test } from 'vitest'
import { faultNames } from '../src/base/fault-names.ts'
import { findCoverageGaps } from '../src/cli/report.ts'
import { createCounts, type WorkCounts } from '../src/world/counts.ts'

/** So much of everything in each of 200 worlds. */
function busy(each: number): WorkCounts {
  const counts = createCounts()
  for (const [name, value] of Object.entries(counts)) {
    if (typeof value === 'number') Object.assign(counts, { [name]: 200 * each })
  }
  for (const name of faultNames) counts.faults[name] = 200
  return counts
}

test('a run that did enough of everything is not idle', () => {
  expect(findCoverageGaps(busy(10_000), 200)).toEqual([])
})

test('a run that did nothing says so of everything it should have done', () => {
  const words = findCoverageGaps(createCounts(), 200).join()
  for (const what of [
    'grants',
    'viewChanges',
    'faults that never',
    'rangeGrants',
    'reclaimedLocks',
  ]) {
    expect(words).toContain(what)
  }
})

test('one kind of call that never came to anything is enough', () => {
  expect(findCoverageGaps({ ...busy(10_000), victims: 0 }, 200)).toEqual([
    '0.00 victims per seed; at least 1',
  ])
})

test('a script has its own measure: its rounds, and not the faults of chance', () => {
  const calm = { ...createCounts(), grants: 20_000, rounds: 200 }
  expect(findCoverageGaps(calm, 200, { schedule: 'quiet-rings' })).toEqual([])
  expect(findCoverageGaps({ ...calm, rounds: 0 }, 200, { schedule: 'quiet-rings' })).toHaveLength(1)
})

test('most worlds with programs must use links', () => {
  const idleness = (linkWorlds: number) =>
    findCoverageGaps({ ...busy(10_000), linkWorlds }, 200, { programs: true })
  expect(idleness(100)).toEqual(['100 of 200 worlds used links; most must'])
  expect(idleness(101)).toEqual([])
})
