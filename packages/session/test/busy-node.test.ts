/** A node that is busy with a failover must not be taken for a hung one. */
import { expect, test } from 'vitest'
import { SessionLease } from '../src/route/session-lease.ts'

/** The node's lease ends at 3,000 in each pong. */
function afterPings(...instants: number[]): SessionLease {
  const lease = new SessionLease(0)
  lease.begin(10_000, 0)
  for (const at of instants) {
    lease.asked({ call: 1, at, after: 0 })
    lease.answered({ kind: 'pong', call: 1, sent: at, authorityMs: 3_000 - at }, at)
  }
  return lease
}

test('the pings of a replay bring the suspicion no closer', () => {
  expect(afterPings(0, 10, 20).stalledAt).toBe(afterPings(0, 600).stalledAt)
})

test('only a renewal that is overdue hurries the next ping', () => {
  expect([afterPings(0, 10).pingBy, afterPings(0, 600).pingBy]).toEqual([610, 800])
})
