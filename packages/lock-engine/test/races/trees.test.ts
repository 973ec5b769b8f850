/** Resources below others, while their tree moves. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

const child = { resource: { space: 's', name: 'child' }, parent: 1 }

test('a name below that ends and begins anew while its tree opens is there', () => {
  const race = new Race({ nodes: [1, 2], name: nameIndexedBy([[1, 2], 2], [[1], 1]) })
  race.hold(2, 1, 'NL')
  race.hold(1, 1, 'NL')
  race.hold(1, 2, 'EX', child)

  // The master leaves; before the new one opens, the child is unlocked and asked for again.
  const view = race.nextView({ members: [1, 2], leaving: [2] })
  race.install(view)
  race.unlock(1, 2)
  const again = race.request(1, 3, 'EX', child)
  race.settle()
  race.activate(view)
  race.settle()
  expect(race.outcome(again)).toBe('granted')
})

test('a lock whose request has failed is below no other', () => {
  const race = new Race({ nodes: [1, 2], name: nameIndexedBy([[1, 2], 1]) })
  race.request(1, 1, 'NL')
  race.request(2, 1, 'NL')
  race.request(1, 2, 'EX', child)
  race.settle()
  const failed = race.request(2, 2, 'EX', { ...child, noQueue: true })
  race.cancel(2, 2)
  race.settle('2>1')
  race.cluster.deliver('2>1', 1)
  race.cluster.deliver('1>2', 1)
  expect(race.outcome(failed)).toBe('denied')
  const unlock = race.unlock(2, 1)
  race.settle()
  expect(race.outcome(unlock)).toBe('unlocked')
})
