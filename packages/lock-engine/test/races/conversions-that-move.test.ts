/** Conversions that give up what they have, carried out by a master whose answer is lost. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

/** Node 1 masters the name; when it is gone, node 2 does. */
function prepared(nodes: readonly number[] = [1, 2, 3]): Race {
  const others = nodes.filter((node) => node !== 1)
  const name = nameIndexedBy([nodes, 1], [others, 2])
  const race = new Race({ nodes, name })
  race.hold(1, 1, 'NL')
  return race
}

const low = { start: 0n, end: 9n }
const middle = { start: 10n, end: 19n }
const high = { start: 20n, end: 29n }

test('a writer whose conversion may have ended in its alternate is not believed to write', () => {
  const race = prepared([1, 2, 3, 4])
  race.request(4, 1, 'CR')
  race.request(2, 1, 'PW')
  race.settle()
  const converted = race.convert(2, 1, 'EX', { alternatePR: true })
  race.settle('1>2')
  const reader = race.request(3, 1, 'PR')
  race.settle('1>2')
  expect(race.outcome(reader)).toBe('granted')
  race.dieMute(1)
  race.change({ members: [2, 3, 4] })
  expect(race.completion(converted)).toMatchObject({ outcome: 'granted', mode: 'PR' })
  expect(race.holders().toSorted()).toEqual(['2 PR', '3 PR', '4 CR'])
})

test('locks that moved one behind the other are followed, whoever is looked at first', () => {
  for (const [first, second] of [
    [2, 3],
    [3, 2],
  ] as const) {
    const race = prepared([1, 2, 3, 4])
    race.request(first, 1, 'EX', { range: low })
    race.request(second, 1, 'EX', { range: middle })
    race.settle()
    race.convert(second, 1, 'EX', { range: high })
    race.settle('1>2', '1>3')
    race.convert(first, 1, 'EX', { range: middle })
    race.settle('1>2', '1>3')
    const last = race.request(4, 1, 'EX', { range: low })
    race.settle('1>2', '1>3')
    expect(race.outcome(last)).toBe('granted')
    race.dieMute(1)
    race.change({ members: [2, 3, 4] })
    expect(race.ranges().toSorted()).toEqual(
      [`${first} EX 10-19`, `${second} EX 20-29`, '4 EX 0-9'].toSorted(),
    )
  }
})

test('a queued conversion that was granted with the answer lost is told of the value that is there', () => {
  const race = prepared([1, 2, 3, 4])
  const spoiler = race.request(3, 1, 'EX')
  race.settle()
  race.spoil(3, 1)
  race.request(2, 1, 'PR', { useValue: true })
  race.request(3, 2, 'PR')
  race.settle()
  const converted = race.convert(2, 1, 'CW', { useValue: true })
  race.settle()
  expect(race.outcome(spoiler)).toBe('granted')
  race.unlock(3, 2)
  race.settle('1>2')
  const beside = race.request(4, 1, 'CW')
  race.settle('1>2')
  expect(race.outcome(beside)).toBe('granted')
  race.dieMute(1)
  race.change({ members: [2, 3, 4] })
  expect(race.outcome(converted)).toBe('granted')
  expect(race.value(converted)?.valid).toBe(false)
})

test('a writer that wrote on its way to a lost alternate does not vouch for the value before', () => {
  const race = prepared([1, 2, 3, 4])
  race.request(4, 1, 'CR')
  race.request(2, 1, 'PW', { useValue: true })
  race.settle()
  // Granted in PR, and so written; the answer does not come.
  const converted = race.convert(2, 1, 'EX', { alternatePR: true, writes: 'new' })
  race.settle('1>2')
  const beside = race.request(3, 1, 'PR')
  race.settle('1>2')
  expect(race.outcome(beside)).toBe('granted')
  race.dieMute(1)
  race.change({ members: [2, 3, 4] })
  expect(race.value(converted)?.valid).toBe(false)
  expect(race.read(3, 2, 'PR')?.valid).toBe(false)
})

test('a queued conversion stays queued, however often a living master hands it over', () => {
  const nodes = [1, 2, 3, 4, 5]
  const name = nameIndexedBy([nodes, 1], [[2, 3, 4, 5], 2], [[3, 4, 5], 3])
  const race = new Race({ nodes, name })
  race.hold(1, 1, 'NL')
  race.request(5, 1, 'PR', { range: high })
  race.request(4, 1, 'PW', { range: low })
  race.settle()
  const converted = race.convert(4, 1, 'PW', { range: high })
  race.settle()
  for (const master of [1, 2]) {
    const members = nodes.filter((node) => node >= master)
    race.change({ members, leaving: [master] })
    expect([master, race.outcome(converted)]).toEqual([master, undefined])
  }
  race.cancel(4, 1)
  race.settle()
  expect(race.ranges().toSorted()).toEqual(['4 PW 0-9', '5 PR 20-29'])
})
