import { expect, test } from 'vitest'
import { SessionLease } from '../src/connection/session-lease.ts'
import { LastingBench } from './lasting-bench.ts'
import { bench, opened } from './session-bench.ts'

test.each([
  [3_000, 400],
  [725, 145],
  [200, 50],
])('after a lease of %i ms the next ping comes in %i ms', (authorityMs, pauseMs) => {
  const session = bench()
  session.event({ ...opened, leaseMs: 10_000 }, 0)
  session.heard({ kind: 'answered', at: 0, authorityMs })
  expect(session.machine.deadline()).toBe(pauseMs)
})

test('a lease does not grow when it only loses less to the drift of clocks', () => {
  const trust = new SessionLease(50)
  trust.begin(10_000, 0)
  // The node's lease ends at 900, and it takes a tenth off for drift.
  for (const at of [0, 150, 300, 450, 600]) {
    trust.asked({ call: 1, at, after: 0, unread: 0 })
    trust.answered({ kind: 'pong', call: 1, sent: at, authorityMs: (900 - at) * 0.9 }, at)
  }
  expect(trust.stalledAt).toBe(810 / 5 + 810 / 3)
})

test('an idle session moves to a short lease only when its quick attempts find no other', () => {
  const session = new LastingBench()
  session.pass(2_800)
  session.cut(1)
  const confirms = [2, 3, 4, 5].map((connection) => {
    session.dialed(connection)
    session.promise(connection, 400)
    return session.take().includes(`${connection} confirm`)
  })
  expect(confirms).toEqual([false, false, false, true])
})
