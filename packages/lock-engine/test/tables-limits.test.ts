/** The greatest and the least that a call may have. What is beyond is in `tables-refused.test.ts`. */
import { expect, test } from 'vitest'
import { awayFromIt, Bench, inWords, range } from './tables/bench.ts'

test.each([
  ['a priority of 0', { priority: 0 }],
  ['a priority of 255', { priority: 255 }],
  ['a time limit of less than 1 ms', { timeoutMs: 0.5 }],
  ['an owner of one character', { owner: 'x' }],
  ['an owner of 64 characters', { owner: 'x'.repeat(64) }],
  ['a time limit with noQueue', { timeoutMs: 5, noQueue: true }],
  ['a label of 64 characters', { label: 'x'.repeat(64) }],
  ['a range of one unit', range(0, 0)],
  ['all of it as a range', { range: { start: 0n, end: (1n << 64n) - 1n } }],
  ['a name of one byte', { resource: { space: '\u0000', name: '\u00ff' } }],
  ['names of 255 bytes', { resource: { space: '\u00fe'.repeat(255), name: '\u0000'.repeat(255) } }],
] as const)('%s', (_what, flags) => {
  const bench = new Bench(awayFromIt)
  expect(inWords(bench.request('EX', flags).completions[0])).toBe('granted EX')
})

test('a value of 1,024 bytes', () => {
  const bench = new Bench(awayFromIt)
  const lock = bench.request('EX')
  const value = Uint8Array.from({ length: 1_024 }, (_, index) => index % 256)
  bench.convert(lock, 'EX', { useValue: true, value })
  const reader = bench.requestBeside('NL', { useValue: true })
  expect(reader.completions[0]?.value?.bytes).toEqual(value)
})

test.each([
  ['down', 'EX', 'PR', {}],
  ['to the same mode', 'PR', 'PR', {}],
  ['with noQueue', 'PR', 'EX', { noQueue: true }],
] as const)('a conversion %s cannot wait, and may have a time limit', (_what, from, to, flags) => {
  const bench = new Bench(awayFromIt)
  const lock = bench.request(from)
  bench.convert(lock, to, { ...flags, timeoutMs: 5 })
  expect(inWords(lock.completions.at(-1))).toBe(`granted ${to}`)
})
