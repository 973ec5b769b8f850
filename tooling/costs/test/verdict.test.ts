import { expect, test } from 'vitest'
import { compare } from '../src/verdict.ts'

test.for([
  ['idle: dials', 2, 2, undefined],
  ['idle: dials', 1, 2, undefined],
  ['idle: dials', 3, 2, 'RISE'],
  ['idle: polls', 0, 2, undefined],
  ['idle: polls', 1, 0, 'RISE'],
  ['idle: pings', 0, 2, 'NOTHING COUNTED'],
  ['idle: pings', 0, 0, 'NOTHING COUNTED'],
  ['pair: calls in the client', Number.NaN, 2, 'NOTHING COUNTED'],
])('%s: %d against %d gives %s', ([name, today, recorded, fault]) => {
  expect(compare({ [name]: today }, { [name]: recorded })).toEqual([
    { name, today, recorded, fault },
  ])
})

test('a count that only one side has fails', () => {
  expect(compare({ 'new: polls': 1 }, { 'old: polls': 1 })).toMatchObject([
    { name: 'new: polls', fault: 'NOT RECORDED' },
    { name: 'old: polls', fault: 'NOTHING COUNTED' },
  ])
})
