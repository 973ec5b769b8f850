/** The owner of a session stalls, and its keepalive thread pings the node. */
import { expect, test } from 'vitest'
import { isForStandIn, StandIn } from '../src/machine/keepalive.ts'
import { CLIENT_LIMITS } from '../src/model/limits.ts'
import type { SessionEvent } from '../src/model/messages.ts'
import { type Bench, bench, kinds, opened, readyBench, worth } from './session-bench.ts'

const limits = { pingMsMax: 100, mayBlockMs: 5_000 }
const pong = (authorityMs: number): SessionEvent => ({
  kind: 'pong',
  call: 0,
  sent: 0,
  authorityMs,
})

/** A session with one lock, from 0 to 2. */
function holding(): Bench {
  const session = readyBench()
  session.grant(session.request(1), 2)
  return session
}

test('a stand-in pings when its owner is silent, one ping at a time', () => {
  const standIn = new StandIn(limits, 0)
  expect(standIn.ping(99)).toBeUndefined()
  expect(standIn.ping(100)).toMatchObject({ kind: 'ping' })
  expect(standIn.ping(200)).toBeUndefined()
  expect(standIn.answer(pong(900))).toEqual({ kind: 'answered', at: 100, authorityMs: 900 })
  standIn.heardProgram(7, 250)
  expect(standIn.ping(300)).toBeUndefined()
  expect(standIn.ping(350)).toMatchObject({ kind: 'ping' })
})

test('a stand-in pings no more for an owner that hangs', () => {
  const standIn = new StandIn(limits, 0)
  expect(standIn.ping(5_001)).toBeUndefined()
  expect(standIn.ping(5_000)).toMatchObject({ kind: 'ping' })
})

test('a stand-in leaves all other events to its owner', () => {
  const standIn = new StandIn(limits, 0)
  expect(standIn.answer(pong(900))).toBeUndefined()
  standIn.ping(100)
  expect(standIn.answer({ kind: 'pong', call: 7, sent: 0, authorityMs: 900 })).toBeUndefined()
})

test('a stand-in notes the answer to the last ping of its owner, who may block before it reads that', () => {
  const standIn = new StandIn(limits, 0)
  const answer = (call: number): SessionEvent => ({ kind: 'pong', call, sent: 0, authorityMs: 900 })
  standIn.heardProgram(6, 50)
  standIn.heardProgram(7, 150)
  expect(standIn.answer(answer(6))).toBeUndefined()
  expect(standIn.answer(answer(7))).toEqual({ kind: 'answered', at: 150, authorityMs: 900 })
  expect([answer(7), pong(900)].map(isForStandIn)).toEqual([false, true])
})

test('an owner that wakes up has its locks for as long as the node answered its stand-in', () => {
  const session = holding()
  session.heard({ kind: 'answered', at: 9_500, authorityMs: 5_000 })
  expect(kinds(session.tick(10_000))).toEqual(['send ping'])
  expect(session.trusts(9_500 + worth - 0.001)).toBe(true)
  expect(session.trusts(9_500 + worth)).toBe(false)
})

test.each([
  ['the owner alone stood still', [], 'stalled'],
  ['the whole program stood still', [9_990], 'stalled'],
  ['the session expired meanwhile', ['session-expired'], 'stalled'],
  ['the node did not answer', [400, 800, 1_200, 1_600], 'connection-lost'],
  ['the node was evicted', ['node-evicted', 'connection-lost'], 'node-evicted'],
] as const)('the reason of a loss when %s', (_, happened, reason) => {
  const session = holding()
  for (const one of happened) {
    if (typeof one === 'number') session.heard({ kind: 'asked', at: one })
    else session.heard({ kind: 'ended', end: { reason: one } })
  }
  session.tick(reason === 'connection-lost' ? 2_000 : 10_000)
  expect(session.machine.ended).toMatchObject({ reason })
})

test('while its locks may be trusted, a session goes on whatever end its stand-in knows of', () => {
  const session = holding()
  session.heard({ kind: 'ended', end: { reason: 'node-stopped' } })
  session.tick(worth - 1)
  expect(session.machine.ended).toBeUndefined()
})

test('an answer to a question from before a suspend counts no more', () => {
  const session = bench(CLIENT_LIMITS)
  session.event(opened, 0)
  session.pong(0)
  session.machine.handle({ kind: 'clock-jumped' }, 500)
  session.heard({ kind: 'answered', at: 500, authorityMs: 5_000 })
  expect(session.trusts(501)).toBe(false)
  session.heard({ kind: 'answered', at: 501, authorityMs: 5_000 })
  expect(session.trusts(501)).toBe(true)
})
