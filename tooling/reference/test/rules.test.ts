import { expect, test } from 'vitest'
import { findDeprecatedImports } from '../src/rules.ts'

const entry = { specifier: '@holdfast/client', inRoot: 'holdfast' }
const names = [{ name: 'Old', status: 'deprecated', entry }]

test.for([
  ['import { Old }', ['a.ts imports Old of holdfast']],
  ['export type { Old }', ['a.ts imports Old of holdfast']],
  ['import { New as Old }', []],
])('finds the deprecated names in: %s', ([clause, faults]) => {
  const text = `${clause} from '${entry.inRoot}'`
  expect(findDeprecatedImports(names, [{ path: 'a.ts', text }])).toEqual(faults)
})
