import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { KNOWN_FAILURES, LISTED_AT_RELEASE } from '../src/checkers/known-failures.ts'
import { findCorpusGaps } from '../src/cli/corpus.ts'
import { hasRisen } from '../src/cli/rates.ts'
import { isFatal } from '../src/cli/tally.ts'
import { createCounts } from '../src/world/counts.ts'
import { within } from '../src/world/within.ts'

test.each([
  ['violation', true, true],
  ['lost-lock', true, false],
  ['failed-call', true, false],
  ['slow-recovery', true, false],
])('a %s fails a fixed world: %s; a fresh one: %s', (kind, inFixed, inFresh) => {
  expect([false, true].map((isFresh) => isFatal({ kind }, isFresh))).toEqual([inFixed, inFresh])
})

test.each([
  [0, 2, false],
  [0, 3, true],
  [100, 21, false],
  [100, 24, true],
  [1_900, 200, false],
])('after %d of 2,000 worlds, %d of 200 are a rise: %s', (before, count, isRise) => {
  const rates = (worlds, lost) => ({ worlds, labels: lost === 0 ? {} : { lost } })
  expect(hasRisen('lost', rates(200, count), rates(2_000, before))).toBe(isRise)
})

test.each([
  [1_000, []],
  [1_001, ['slow-recovery']],
  [Infinity, ['violation']],
])('a goal with a bound of 1,000 ms that is reached after %d ms gives %j', (atMs, expected) => {
  const kinds = []
  const simulation = { now: 0, run: (now) => Object.assign(simulation, { now }) }
  const missing = () => (simulation.now < atMs ? 'a view' : undefined)
  try {
    within({ simulation, report: ({ kind }) => kinds.push(kind) }, { boundMs: 1_000, missing })
  } catch (error) {
    kinds.push(error.name.toLowerCase())
  }
  expect(kinds).toEqual(expected)
})

test('the corpus must begin each script, and show each known failure', () => {
  const played = [{ spec: { seed: 1, schedule: 'late-join' }, counts: createCounts() }]
  const gaps = findCorpusGaps({ played, labels: {}, counts: createCounts() }).join()
  for (const what of ['late-join', 'lies', ...Object.keys(KNOWN_FAILURES)])
    expect(gaps).toContain(what)
})

test('a new release has no known failure', () => {
  const { version } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url)))
  expect(version === LISTED_AT_RELEASE ? [] : Object.keys(KNOWN_FAILURES)).toEqual([])
})
