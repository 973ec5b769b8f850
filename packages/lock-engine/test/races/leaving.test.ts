/** Members that are about to leave. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

test('a member that is leaving is not appointed master', () => {
  const name = nameIndexedBy([[1, 2, 3], 2], [[1, 2], 2])
  const race = new Race({ nodes: [1, 2, 3], name })
  // Node 3 asks for a name that nobody uses; the view in which it leaves comes first.
  const request = race.request(3, 1, 'NL')
  race.change({ members: [1, 2, 3], leaving: [3] })
  expect(race.outcome(request)).toBe('granted')
  race.hold(1, 1, 'EX', { useValue: true })
  expect(race.copies()).toEqual(['2: 3 NL granted', '2: 1 EX granted'])

  // When it has gone, the value of the others is as valid as before.
  race.convert(1, 1, 'NL', { writes: 'kept' })
  race.unlock(3, 1)
  race.settle()
  race.die(3)
  race.change({ members: [1, 2] })
  expect(race.read(2, 1, 'PR')).toEqual({ text: 'kept', valid: true })
})

test('all members may leave at once without two of them holding a lock exclusively', () => {
  const name = nameIndexedBy([[1, 2, 3, 4], 2], [[4], 4], [[1, 2, 3], 2])
  const race = new Race({ nodes: [1, 2, 3, 4], name })
  race.hold(1, 1, 'NL')
  race.hold(3, 1, 'EX')

  // In a view that never becomes active only node 4 stays. Node 1 gives the name up; node 3 does not
  // see that view.
  const unseen = race.nextView({ members: [1, 2, 3, 4], leaving: [1, 2, 3] })
  race.install(unseen, [1, 2])
  race.settle()
  race.die(4)

  // Now all who are left are leaving: the name has to move for each of them alike.
  race.change({ members: [1, 2, 3], leaving: [1, 2, 3], knowsLastActive: false })
  const second = race.request(2, 1, 'EX')
  race.settle()
  expect(race.outcome(second)).toBeUndefined()
  expect(race.holders()).toEqual(['1 NL', '3 EX'])

  race.release(3, 1)
  expect(race.outcome(second)).toBe('granted')
})
