import { expect, test } from 'vitest'
import { readFiles } from '../src/read/tree.ts'
import { findWideStates } from '../src/rules/fields.ts'

test('no object with state has more than 24 fields', () => {
  const sources = readFiles((path) => /\/src\/.*\.ts$/.test(path))
  expect(sources.length).toBeGreaterThan(500)
  expect(findWideStates(sources)).toEqual([])
})

test.each([
  ['class A', '#last = 0', 1],
  ['export class A extends B', 'readonly last: number', 1],
  ['class A', 'last(): void {}', 0],
  ['export interface A', 'last?: number', 1],
  ['interface A', 'readonly last: number', 0],
])('`%s` with 24 fields and `%s` has %d faults', (head, last, faults) => {
  const fields = Array.from({ length: 24 }, (_, at) => `  readonly field${at}: number\n`)
  const text = `${head} {\n${fields.join('')}  ${last}\n}\n`
  expect(findWideStates([{ path: 'a.ts', text }])).toHaveLength(faults)
})
