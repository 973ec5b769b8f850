/** Work in portions while the view changes. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

test('a subtree is unlocked at its master, also when the view changes before all is sent', () => {
  const name = nameIndexedBy([[1, 2], 1])
  const race = new Race({ nodes: [1, 2], name, limits: { portion: 1 } })
  race.hold(1, 1, 'NL')
  race.hold(2, 1, 'PW')
  race.die(1)
  race.change({ members: [2] })
  race.request(2, 2, 'CW', { resource: { space: 's', name: 'a' }, parent: 1 })
  const call = { kind: 'unlock', call: 99, lock: 1, subtree: 'with' } as const
  race.call(2, call)
  race.change({ members: [2] })
  race.cluster.pass(1_000)
  expect(race.outcome(99)).toBe('unlocked')
  expect(race.node(2).engine.idle).toBe(true)
})

test('a former master tells the rest of a crowd nothing', () => {
  const name = nameIndexedBy([[1, 2, 3], 1])
  const race = new Race({ nodes: [1, 2, 3], name, limits: { portion: 1 } })
  race.request(1, 1, 'NL')
  for (let lock = 1; lock <= 70; lock += 1) race.request(2, lock, 'PR', { notify: true })
  race.settle()
  const writer = race.request(3, 1, 'EX')
  race.settle()
  expect(race.blocked.length).toBeLessThan(70)
  race.die(2)
  race.change({ members: [1, 3], moves: [[1, 3]] })
  race.cluster.pass(1_000)
  expect(race.outcome(writer)).toBe('granted')
})
