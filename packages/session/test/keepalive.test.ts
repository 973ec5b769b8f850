/** The owner of a session stalls, and its keepalive thread pings the node. */
import { expect, test } from 'vitest'
import { CLIENT_LIMITS } from '../src/model/limits.ts'
import { type Bench, bench, kinds, opened, readyBench, worth } from './session-bench.ts'

/** A session with one lock, from 0 to 2. */
function holding(): Bench {
  const session = readyBench()
  session.grant(session.request(1), 2)
  return session
}

test('an owner that wakes up has its locks for as long as the node answered its thread', () => {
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

test('while its locks may be trusted, a session goes on whatever end its thread knows of', () => {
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
