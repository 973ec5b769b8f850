/** A node that is busy with a failover must not be taken for a hung one. */
import { expect, test } from 'vitest'
import { SessionLease } from '../src/connection/session-lease.ts'
import { LastingBench } from './lasting-bench.ts'

/** The node's lease ends at 3,000 in each pong. */
function afterPings(...instants: number[]): SessionLease {
  const lease = new SessionLease(0)
  lease.begin(10_000, 0)
  for (const at of instants) {
    lease.asked({ call: 1, at, after: 0, unread: 0 })
    lease.answered({ kind: 'pong', call: 1, sent: at, authorityMs: 3_000 - at }, at)
  }
  return lease
}

test('the pings of a replay bring the suspicion no closer', () => {
  expect(afterPings(0, 10, 20).stalledAt).toBe(afterPings(0, 600).stalledAt)
})

test('a node that owes a pong gets no extra ping', () => {
  const lease = afterPings(0)
  lease.asked({ call: 1, at: 2_400, after: 0, unread: 0 })
  expect(lease.pingBy).toBe(2_400 + 600)
})

test('a program that wakes late reads its sockets before it suspects the node', () => {
  const bench = new LastingBench()
  bench.hold()
  bench.pass(600)
  bench.ping()
  bench.now = 2_000
  bench.put({ kind: 'tick' })
  bench.pass(300)
  bench.pong(1)
  bench.pass(300)
  expect(bench.take()).toEqual([])
})

test('a session leaves a node that hangs during its replay', () => {
  const bench = new LastingBench()
  bench.hold()
  bench.cut(1)
  bench.replayAt(2)
  bench.ping()
  bench.pass(1_700)
  bench.replayAt(3)
  expect(bench.take()).toContain('3 confirm')
})

test('a ping lies behind few frames of full records', () => {
  const bench = new LastingBench()
  for (let held = 0; held < 3_000; held += 1) bench.hold({ priority: 1 })
  bench.cut(1)
  bench.replayAt(2)
  expect(bench.sent('reclaim').length).toBe(32)
})
