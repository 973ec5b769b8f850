/** Telling a holder that it is in the way. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

test('a holder is told that it blocks others although the first message on it was dropped', () => {
  const name = nameIndexedBy([[1, 2, 3], 1], [[1, 2, 3, 4], 1])
  const race = new Race({ nodes: [1, 2, 3], later: [4], name })
  race.hold(1, 1, 'NL')

  // Node 2 is granted PR and told that node 3 waits for EX; both messages are slow.
  const reader = race.request(2, 1, 'PR', { notify: true })
  race.settle('1>2')
  const writer = race.request(3, 1, 'EX')
  race.settle('1>2')
  expect(race.cluster.underWay(1, 2)).toMatchObject([{ kind: 'granted' }, { kind: 'blocking' }])

  // A node joins. Node 2 asks again in the new view, and drops what answers the old attempt.
  race.change({ members: [1, 2, 3, 4] })
  expect(race.outcome(reader)).toBe('granted')
  expect(race.outcome(writer)).toBeUndefined()
  expect(race.blocked).toEqual([{ node: 2, lock: 1, mode: 'EX' }])

  // So it can give way.
  race.release(2, 1)
  expect(race.outcome(writer)).toBe('granted')
  expect(race.holders()).toEqual(['1 NL', '3 EX'])
})

const low = { start: 0n, end: 9n }

test('a holder that asks for the mode and range that it has is not told again', () => {
  const race = new Race({ nodes: [1, 2], name: nameIndexedBy([[1, 2], 1]) })
  race.hold(1, 1, 'EX', { notify: true, range: low })
  race.request(2, 1, 'EX', { range: low })
  race.settle()
  race.convert(1, 1, 'EX', { range: { ...low } })
  race.settle()
  expect(race.blocked).toEqual([{ node: 1, lock: 1, mode: 'EX' }])
})

test('a conversion that closes a deadlock and has got its alternate is told once what it blocks', () => {
  const race = new Race({ nodes: [1, 2], name: nameIndexedBy([[1, 2], 1]) })
  race.request(1, 1, 'PR', { notify: true })
  race.request(2, 1, 'PR')
  race.settle()
  const ahead = race.convert(2, 1, 'EX')
  race.settle()
  const terms = { noDeadlockWait: true, atHead: true, alternatePR: true }
  const conversion = race.convert(1, 1, 'EX', terms)
  race.settle()
  expect(race.completion(conversion)).toMatchObject({ mode: 'PR', alternate: true })
  expect(race.outcome(ahead)).toBeUndefined()
  expect(race.blocked).toEqual([{ node: 1, lock: 1, mode: 'EX' }])
})
