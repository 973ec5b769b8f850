import { expect, test } from 'vitest'
import { LastingBench } from './lasting-bench.ts'

const ACK = { kind: 'closed', reason: 'asked' }
const CLOSE_AT_2 = ['2 introduce', '2 attach', '2 confirm', '2 close']

function holding(pong = { extendedMs: 10_000 }) {
  const bench = new LastingBench({ hasOthers: true })
  bench.hold()
  bench.ping()
  bench.pong(1, 3_000, pong)
  return bench
}

function closed(bench = holding()) {
  bench.take()
  bench.put({ kind: 'close' })
  bench.pass(499)
  expect(bench.take()).toEqual(['1 close'])
  return bench
}

test('a session without an extension hangs up at once', () => {
  const bench = holding({})
  bench.put({ kind: 'close' })
  expect([bench.take(), bench.machine.deadline()]).toEqual([['1 close', '1 hang-up'], undefined])
})

test('a close with a persistent lock does not fail over, which would cost its orphan', () => {
  const bench = holding()
  bench.hold({ persistent: true })
  bench.put({ kind: 'close' })
  expect([bench.take(), bench.machine.deadline()]).toEqual([['1 close', '1 hang-up'], undefined])
})

test('an acknowledged close goes to no other node', () => {
  const bench = closed()
  bench.event(1, ACK)
  expect([bench.take(), bench.machine.deadline()]).toEqual([['1 hang-up'], undefined])
})

test.for([
  ['hangs', (bench) => bench.pass(1)],
  ['dies', (bench) => bench.cut(1)],
  ['is evicted', (bench) => bench.event(1, { kind: 'closed', reason: 'node-evicted' })],
])('the close fails over without locks when the node %s', ([, fail]) => {
  const bench = closed()
  fail(bench)
  expect(bench.take()).toEqual(['1 hang-up', 'dial'])
  bench.dialed(2)
  expect(bench.sent('attach')).toMatchObject([{ route: 2, locks: 0 }])
  expect(bench.sent('confirm')[0]).not.toHaveProperty('entries')
  bench.event(2, ACK)
  expect([bench.take(), bench.machine.deadline()]).toEqual([
    [...CLOSE_AT_2, '2 hang-up'],
    undefined,
  ])
})

test('a refusal leads to the next node', () => {
  const bench = closed()
  bench.pass(1)
  bench.dialed(2)
  bench.event(2, { kind: 'closed', reason: 'refused' })
  expect(bench.take()).toEqual(['1 hang-up', 'dial', ...CLOSE_AT_2, '2 hang-up', 'dial'])
})

test('a node that still answers the last unlocks keeps the session', () => {
  const bench = closed()
  bench.complete({ call: 9, lock: 3 }, { outcome: 'unlocked' })
  bench.pass(499)
  expect(bench.take()).toEqual([])
})

test.for([
  ['after 2 s', (bench) => bench.pass(1_500)],
  ['when no node is up', (bench) => bench.put({ kind: 'not-dialed', goesOn: true })],
])('the session gives up %s', ([, wait]) => {
  const bench = closed()
  bench.pass(1)
  wait(bench)
  expect(bench.machine.deadline()).toBeUndefined()
  bench.dialed(2)
  expect(bench.take()).toEqual(['1 hang-up', 'dial', '2 hang-up'])
})
