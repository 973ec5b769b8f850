import { expect, test } from 'vitest'
import { WaitObserver } from '../../src/observer/observer.ts'
import { process } from './made-up.ts'

test.each([
  [true, 1],
  [false, 0],
])('the onlooker reads a new wait at once only where a party is joint: %s', (isJoint, count) => {
  const read = []
  const waitObserver = new WaitObserver({ now: () => 500, tell: (fact) => read.push(fact) })
  const from = { process: process('n1'), session: 1 }
  const call = { kind: 'request', call: 2, lock: 1, resource: { space: 's', name: 'a' } }
  waitObserver.onCall({ ...from, at: 0, call: { kind: 'ping', isJoint } })
  waitObserver.onCall({ ...from, at: 499, call })
  waitObserver.afterTurn({ incarnation: 'n1-1', machine: {} }, { kind: 'session-call', call })
  expect(read).toHaveLength(count)
})
