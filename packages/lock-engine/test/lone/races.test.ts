/** Lone locks while views change and long work goes on: each was once a second holder, or a lost one. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from '../races/race.ts'

const others = Array.from({ length: 6 }, (_, index) => `other-${index}`)

test('a lone lock is asked for here when others want it, whoever mastered its name before', () => {
  const name = nameIndexedBy([[1, 2], 1])
  const race = new Race({ nodes: [1, 2], name, limits: { idleMs: 1_000 } })
  race.hold(2, 1, 'PR')
  race.hold(1, 1, 'PR')
  race.unlock(1, 1)
  race.unlock(2, 1)
  race.cluster.pass(20_000)
  race.request(1, 2, 'EX')
  expect(race.outcome(race.convert(1, 2, 'PR'))).toBe('granted')
})

test('a lookup that waits for the directory comes before a lone lock of the directory node', () => {
  const name = nameIndexedBy([[1, 2], 1])
  const race = new Race({ nodes: [1, 2], name, limits: { portion: 1 } })
  for (const [number, other] of others.entries()) {
    race.request(2, 10 + number, 'NL', { resource: { space: 's', name: other } })
  }
  race.settle()
  race.install(race.nextView({ members: [1, 2] }))
  const first = race.request(2, 1, 'EX')
  race.settle()
  const second = race.request(1, 1, 'EX')
  race.cluster.pass(1_000)
  expect([race.outcome(first), race.outcome(second)]).toEqual(['granted', undefined])
})

test('a lock stays that came to a name while idle names were being given up', () => {
  const race = new Race({ nodes: [1], name: 'n', limits: { idleMs: 1_000, portion: 1 } })
  race.request(1, 1, 'EX')
  race.unlock(1, 1)
  race.cluster.now += 5_000
  race.cluster.give(race.node(1), { kind: 'tick' })
  race.request(1, 2, 'EX', { useValue: true })
  race.unlock(1, 2)
  race.request(1, 3, 'EX')
  race.cluster.pass(100)
  const waiter = race.request(1, 4, 'EX')
  expect(race.outcome(waiter)).toBeUndefined()
  race.unlock(1, 3)
  expect(race.outcome(waiter)).toBe('granted')
})

test('who unfolds a lock before its directory node was told tells it in the next view', () => {
  const name = nameIndexedBy([[1, 2], 2], [[1, 2, 3], 3])
  const race = new Race({ nodes: [1, 2], later: [3], name, limits: { portion: 1 } })
  for (const [number, other] of others.entries()) {
    race.hold(1, 10 + number, 'NL', { resource: { space: 's', name: other } })
  }
  race.hold(1, 1, 'EX')
  const view = race.nextView({ members: [1, 2, 3] })
  race.install(view)
  race.activate(view)
  race.request(1, 2, 'NL', { useValue: true })
  race.change({ members: [1, 2, 3] })
  race.cluster.pass(1_000)
  const waiter = race.request(3, 1, 'EX')
  race.cluster.pass(1_000)
  expect(race.outcome(waiter)).toBeUndefined()
})
