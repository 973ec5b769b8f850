import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

/** Node 1 masters the name, and its only holder is dead: nobody else knows where it is. */
function prepared(name: string): Race {
  const race = new Race({ nodes: [1, 2, 3, 4], later: [5], name })
  race.hold(1, 1, 'NL')
  race.hold(3, 1, 'EX')
  race.release(1, 1)
  race.die(3)
  return race
}

test('a tree that is on its way to a new master is indexed, also when the directory moves meanwhile', () => {
  const name = nameIndexedBy([[1, 2, 3, 4], 3], [[1, 2, 4], 4], [[1, 2], 1])
  const race = prepared(name)
  const first = race.nextView({ members: [1, 2, 4], moves: [[1, 2]] })
  race.install(first)
  race.settle('1>2')
  race.die(4)
  const second = race.nextView({ members: [1, 2] })
  race.install(second)
  race.activate(second)
  race.settle('1>2')
  const a = race.request(1, 2, 'EX')
  race.settle()
  const b = race.request(2, 2, 'EX')
  race.settle()
  expect([race.outcome(a), race.outcome(b)]).toEqual(['granted', undefined])
})

test('and when its master leaves, and its directory dies', () => {
  const name = nameIndexedBy([[1, 2, 3, 4], 3], [[2, 4], 2], [[2, 5], 5])
  const race = prepared(name)
  const first = race.nextView({ members: [1, 2, 4], leaving: [1] })
  race.install(first)
  race.settle('1>2')
  const second = race.nextView({ members: [1, 2, 5], leaving: [1] })
  race.die(4)
  race.install(second)
  race.activate(second)
  race.settle('1>2')
  const a = race.request(5, 2, 'EX')
  race.settle()
  const b = race.request(2, 2, 'EX')
  race.settle()
  expect([race.outcome(a), race.outcome(b)]).toEqual(['granted', undefined])
})
