/** Time limits count only while masters can grant. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

test('a time limit does not count while recovery runs, also on a node that hears nothing else', () => {
  const race = new Race({ nodes: [1, 2, 3], name: nameIndexedBy([[1, 2, 3], 1]) })
  race.hold(1, 1, 'EX')
  const waiter = race.request(2, 1, 'EX', { timeoutMs: 1_000 })
  race.settle()
  race.cluster.now = 100
  const view = race.nextView({ members: [1, 2, 3] })
  race.install(view)
  race.settle()
  // Recovery takes until 800: of the limit 900 ms are left, so it ends at 1,700.
  race.cluster.now = 800
  race.activate(view)
  race.settle()
  race.cluster.now = 1_100
  for (const id of [1, 2, 3]) race.cluster.give(race.node(id), { kind: 'tick' })
  race.settle()
  expect(race.outcome(waiter)).toBe(undefined)
})
