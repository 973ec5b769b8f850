/** A sequence number of the value block stands for one content. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

test('what a lost master wrote keeps its number: the next write has a higher one', () => {
  const race = new Race({ nodes: [1, 2, 3], name: nameIndexedBy([[1, 2, 3], 1], [[2, 3], 2]) })
  race.hold(1, 1, 'NL')
  race.request(2, 1, 'PW', { useValue: true })
  race.request(3, 1, 'CR', { useValue: true })
  race.settle()
  race.convert(2, 1, 'EX', { alternatePR: true, writes: 'x' })
  race.settle('1>2')
  const first = race.convert(3, 1, 'CR', { useValue: true })
  race.settle('1>2')
  race.convert(3, 1, 'NL')
  race.settle('1>2')
  race.dieMute(1)
  race.change({ members: [2, 3] })
  race.convert(2, 1, 'NL', { writes: 'z' })
  race.settle()
  const second = race.convert(3, 1, 'CR', { useValue: true })
  race.settle()
  expect([race.value(first), race.value(second)]).toEqual([
    { text: 'x', valid: true },
    { text: 'z', valid: true },
  ])
  const [before, after] = [first, second].map((call) => race.completion(call)?.value?.sequence)
  expect(after).toBeGreaterThan(before ?? 0)
})

test('a session that ends after its way down was carried out spoils nothing under the next writer', () => {
  const race = new Race({ nodes: [1, 2, 3], name: nameIndexedBy([[1, 2, 3], 1]) })
  race.hold(1, 1, 'NL')
  race.hold(2, 1, 'EX', { range: { start: 0n, end: 9n } })
  race.convert(2, 1, 'NL', { writes: 'x' })
  race.settle('1>2')
  const writer = race.request(3, 1, 'EX', { useValue: true })
  race.settle('1>2')
  expect(race.value(writer)).toEqual({ text: 'x', valid: true })
  race.close(2)
  race.settle()
  const mark = race.convert(1, 1, 'NL', { useValue: true })
  race.settle()
  const write = race.convert(3, 1, 'NL', { writes: 'y' })
  race.settle()
  const told = (call: number) => race.completion(call)?.value
  // The writer had the value, and wrote it anew: nobody may have spoilt it meanwhile under the same number.
  expect(told(write)?.sequence).toBeGreaterThan(told(mark)?.sequence ?? 0)
})
