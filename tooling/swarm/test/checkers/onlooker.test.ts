import { expect, test } from 'vitest'
import { Onlooker } from '../../src/onlooker/onlooker.ts'
import { process } from './made-up.ts'

test.each([
  [true, 1],
  [false, 0],
])('the onlooker reads a new wait at once only where a party is joint: %s', (isJoint, count) => {
  const read = []
  const onlooker = new Onlooker({ now: () => 500, tell: (fact) => read.push(fact) })
  const from = { process: process('n1'), session: 1 }
  const call = { kind: 'request', call: 2, lock: 1, resource: { space: 's', name: 'a' } }
  onlooker.onCall({ ...from, at: 0, call: { kind: 'ping', isJoint } })
  onlooker.onCall({ ...from, at: 499, call })
  onlooker.afterTurn({ incarnation: 'n1-1', machine: {} }, { kind: 'session-call', call })
  expect(read).toHaveLength(count)
})
