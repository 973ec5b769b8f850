/** A node that is busy with a failover must not be taken for a hung one. */
import { expect, test } from 'vitest'
import { SessionLease } from '../src/failover/session-lease.ts'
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

test('only a renewal that is overdue hurries the next ping', () => {
  expect([afterPings(0, 10).pingBy, afterPings(0, 600).pingBy]).toEqual([610, 800])
})

/** The session replays at n2, which falls silent at 0. At 1,600 n3 offers a lease. */
function withSilentNode(locks: number): LastingBench {
  const bench = new LastingBench()
  for (let held = 0; held < locks; held += 1) {
    bench.hold()
    if (held % 1_024 === 0) bench.pong(1)
  }
  bench.cut(1)
  bench.replayAt(2)
  bench.ping()
  bench.pass(1_600)
  bench.dialed(3)
  expect(bench.take()).toContain('3 attach')
  bench.promise(3)
  return bench
}

test('a pause of its node does not restart a large failover', () => {
  const bench = withSilentNode(15_000)
  bench.pass(500)
  bench.ping()
  bench.pong(2)
  const outputs = bench.take()
  expect(outputs).not.toContain('3 confirm')
  expect(outputs).toEqual(expect.arrayContaining(['3 hang-up', '2 reclaim']))
})

test('a large session leaves a hung node with a quarter of its lease left', () => {
  const bench = withSilentNode(15_000)
  bench.pass(500)
  expect(bench.take()).toEqual([])
  bench.pass(50)
  expect(bench.take()).toContain('3 confirm')
})

test('it waits no longer when the connection ends', () => {
  const bench = withSilentNode(1_000)
  expect(bench.take()).toEqual([])
  bench.cut(2)
  expect(bench.take()).toContain('3 confirm')
})

test('a small session does not wait', () => {
  expect(withSilentNode(1).take()).toContain('3 confirm')
})

test('a ping lies behind few frames of full records', () => {
  const bench = new LastingBench()
  for (let held = 0; held < 3_000; held += 1) bench.hold({ priority: 1 })
  bench.cut(1)
  bench.replayAt(2)
  expect(bench.sent('reclaim').length).toBe(32)
})
