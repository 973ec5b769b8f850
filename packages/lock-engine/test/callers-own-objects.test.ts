/** A caller in the same process may do with the objects that he gave, and was told, what he likes. */
import { beforeEach, expect, test } from 'vitest'
import { nameIndexedBy, Race } from './races/race.ts'

let race: Race

beforeEach(() => {
  race = new Race({ nodes: [1], name: nameIndexedBy([[1], 1]) })
  race.request(1, 1, 'NL')
})

function isFree(): boolean {
  return race.outcome(race.request(1, 90, 'EX', { noQueue: true })) === 'granted'
}

function valueRead(): unknown {
  return race.value(race.request(1, 91, 'PR', { useValue: true }))
}

test('a range of a request that its caller changes does not stay locked', () => {
  const range = { start: 0n, end: 9n }
  race.request(1, 2, 'EX', { range })
  range.start = 5n
  race.unlock(1, 2)
  expect(isFree()).toBe(true)
})

test('a range of a conversion that its caller changes does not stay locked', () => {
  const range = { start: 0n, end: 9n }
  race.request(1, 2, 'EX')
  race.convert(1, 2, 'PW', { range })
  range.end = 5n
  race.unlock(1, 2)
  expect(isFree()).toBe(true)
})

test('a range that a caller was told and changes does not stay locked', () => {
  const request = race.request(1, 2, 'EX', { range: { start: 0n, end: 9n } })
  Object.assign(race.completion(request)?.range ?? {}, { start: 5n })
  race.unlock(1, 2)
  expect(isFree()).toBe(true)
})

/** `Buffer` too: a `slice` of one shares its bytes. */
test.each([
  ['array', Uint8Array.of(120)],
  ['buffer', Buffer.of(120)],
])('an %s that its caller writes into does not change the value block', (_what, value) => {
  race.request(1, 2, 'EX', { useValue: true })
  race.convert(1, 2, 'NL', { useValue: true, value })
  value[0] = 121
  expect(valueRead()).toEqual({ text: 'x', valid: true })
})

test('bytes of an unlock that their caller writes into do not change the value block', () => {
  const value = Uint8Array.of(120)
  race.request(1, 2, 'EX')
  race.call(1, { kind: 'unlock', call: 99, lock: 2, value })
  value[0] = 121
  expect(valueRead()).toEqual({ text: 'x', valid: true })
})

test('a reader that writes into what it was told does not change the value block', () => {
  race.request(1, 2, 'EX', { useValue: true })
  const written = race.convert(1, 2, 'PR', { writes: 'x' })
  const read = race.request(1, 3, 'PR', { useValue: true })
  for (const call of [written, read]) race.completion(call)?.value?.bytes.fill(121)
  expect(valueRead()).toEqual({ text: 'x', valid: true })
})
