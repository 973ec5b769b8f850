// @module-tag slow
import { test } from 'vitest'
import { partOf } from './harness/sweep.ts'
import { expectAgreement } from './model/agreement.ts'

test.each([
  [1, 'one-a'],
  [1, 'one-b'],
  [2, 'nodes-2'],
  [3, 'nodes-3'],
])('%i engines do what the naive lock table does (seeds %s)', (nodes, name) => {
  expectAgreement(nodes, partOf(100_000), name)
})
