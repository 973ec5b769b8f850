/** Requests, lookups and their answers that cross a change of view. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

test('a cancel whose answer is lost with its master does not hold up the name', () => {
  const name = nameIndexedBy([[1, 2, 3, 4], 1])
  const race = new Race({ nodes: [1, 2, 3, 4], name })
  race.hold(1, 1, 'EX')
  // Node 2 gets to know the master.
  race.hold(2, 9, 'NL')
  race.release(2, 9)

  // The request is denied; the answer to the cancel behind it does not come any more.
  const request = race.request(2, 1, 'PR', { noQueue: true })
  const cancel = race.cancel(2, 1)
  race.cluster.deliver('2>1', 2)
  race.cluster.deliver('1>2', 1)
  expect(race.outcome(request)).toBe('denied')
  const later = race.request(2, 2, 'PR')
  race.dieMute(1)
  race.change({ members: [2, 3, 4] })
  race.cluster.pass(60_000)

  expect(race.outcome(cancel)).toBe('nothing-to-cancel')
  expect(race.outcome(later)).toBe('granted')
  expect(race.holders()).toEqual(['2 PR'])
})

test('a request to a remembered master is answered although that took the name over meanwhile', () => {
  const name = nameIndexedBy([[1, 2, 3, 4], 1], [[1, 2, 4], 1])
  const race = new Race({ nodes: [1, 2, 3, 4], name })
  // Node 1 masters the name; node 2 remembers that; then node 1 gives the unused name up.
  race.hold(1, 1, 'EX')
  race.hold(2, 9, 'NL')
  race.unlock(2, 9)
  race.unlock(1, 1)
  race.settle()
  race.cluster.pass(11_000)

  // Node 3 is the master now. It dies while node 2 asks node 1, which is to take over from it.
  race.hold(3, 1, 'NL')
  const request = race.request(2, 1, 'PR')
  race.die(3)
  race.change({ members: [1, 2, 4] })
  race.cluster.pass(60_000)
  expect(race.outcome(request)).toBe('granted')
  // No lock was on the name when node 3 died, so node 2 could become its master.
  expect(race.copies()).toEqual(['2: 2 PR granted'])
})

test('the answer to an attempt that was given up does not count for a later call', () => {
  const name = nameIndexedBy([[1, 2, 3], 1], [[1, 2, 3, 4], 4])
  const race = new Race({ nodes: [1, 2, 3], later: [4], name })
  race.hold(1, 1, 'NL')
  race.hold(3, 1, 'PR')

  // Node 2 is granted PR, but the answer is slow.
  const request = race.request(2, 1, 'PR')
  race.settle('1>2')
  expect(race.outcome(request)).toBeUndefined()

  // Node 4 joins and indexes the name. Node 2 asks there, and then asks node 1 once more.
  const view = race.nextView({ members: [1, 2, 3, 4] })
  race.install(view)
  race.settle('1>2', '2>1')
  race.activate(view)
  race.settle('1>2', '2>1')

  // Now the first answer comes, while the second attempt is on its way to node 1.
  race.settle('2>1')
  expect(race.outcome(request)).toBeUndefined()
  const early = race.convert(2, 1, 'EX')
  expect(race.outcome(early)).toBe('refused')
  race.settle()
  expect(race.outcome(request)).toBe('granted')

  // A conversion from then on waits for node 3, and is granted when that gives way.
  const conversion = race.convert(2, 1, 'EX')
  race.settle()
  expect(race.outcome(conversion)).toBeUndefined()
  expect(race.holders()).toEqual(['1 NL', '2 PR', '3 PR'])
  race.release(3, 1)
  expect(race.completion(conversion)).toMatchObject({ outcome: 'granted', mode: 'EX' })
  expect(race.completion(conversion)?.token).toBeTypeOf('bigint')
  expect(race.copies()).toEqual(['1: 1 NL granted', '1: 2 EX granted'])
})
