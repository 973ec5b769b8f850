import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { searchesOf } from '../src/model.ts'
import { verdictOf } from '../src/verdict.ts'

const clean = 'State-vector 188 byte, depth reached 74, errors: 0\n     9611 states, stored\n'
const stopped = `Warning: Search not completed\n${clean}`
const violated = (what: string) => `pan:1: assertion violated ${what} (at depth 54)\n`

test('a scenario passes after an exhaustive search', () => {
  expect(verdictOf(clean)).toEqual({ states: 9611, hasTrail: false, failure: undefined })
})

test.each([
  ['depth limit', `error: max search depth too small\n${clean}`],
  ['out of memory', `pan: reached -DMEMLIM bound\n${stopped}`],
  ['stopped early', stopped],
  ['stopped early', ''],
  ['twoHolders', violated('!(twoHolders)')],
])('a scenario fails with "%s"', (words, output) => {
  expect(verdictOf(output).failure).toContain(words)
})

test('a mutation passes only by a violation of the invariant', () => {
  const failureOf = (output: string) => verdictOf(output, 'twoHolders').failure
  expect(failureOf(violated('!(twoHolders)'))).toBeUndefined()
  expect(failureOf(violated('- invalid array index'))).toContain('array index')
  expect(failureOf(clean)).toContain('No run has twoHolders')
})

test('each search differs from its scenario in one parameter', () => {
  const scenarios = [
    { name: 'a', bounds: { size: 2 }, rules: ['rule'] },
    { name: 'b', bounds: {}, goals: ['goal'] },
  ]
  const searches = searchesOf({ name: 'model', violation: 'bad', scenarios })
  expect(searches.map((one) => [one.parameters, one.mustFind])).toEqual([
    [{ size: 2, rule: 1, goal: 0 }, undefined],
    [{ size: 2, rule: 0, goal: 0 }, 'bad'],
    [{ size: 0, rule: 1, goal: 0 }, undefined],
    [{ size: 0, rule: 1, goal: 1 }, 'goal'],
  ])
})

test.each([
  [[], 77, 'Skipped: the models need spin and cc'],
  [['typo'], 2, 'No model or search is named "typo"'],
])('without Spin, the command with %j exits with %i', (args, status, words) => {
  const main = join(import.meta.dirname, '../src/main.ts')
  const result = spawnSync(process.execPath, [main, ...args], {
    env: { PATH: import.meta.dirname },
  })
  expect(`${result.stdout}${result.stderr}`).toContain(words)
  expect(result.status).toBe(status)
})
