import { describe, expect, test } from 'vitest'
import { AHEAD_MAX } from '../src/connection/node-connection.ts'
import type { SessionOutput } from '../src/index.ts'
import type { LockCall } from '../src/internal.ts'
import { type Bench, kinds, readyBench } from './session-bench.ts'

/** The calls that were sent, oldest first, without pings. */
const callsIn = (outputs: readonly SessionOutput[]): readonly { kind: string; call: number }[] =>
  outputs.flatMap((output) =>
    output.kind === 'send' && output.call.kind !== 'ping' ? [output.call] : [],
  )

function request(call: number): LockCall {
  const resource = { space: 'a', name: `${call}` }
  const flags = { noQueue: false, useValue: false, notify: true }
  return { kind: 'request', call, lock: call, resource, mode: 'EX', ...flags }
}

/** Answers pings until the session sends nothing more. */
function answerAll(session: Bench): readonly { kind: string; call: number }[] {
  const sent: { kind: string; call: number }[] = []
  for (;;) {
    const calls = callsIn(session.pong(4))
    if (calls.length === 0) return sent
    sent.push(...calls)
  }
}

describe('many calls at once', () => {
  test('are sent as far as the node has read those before, with a ping among them', () => {
    const session = readyBench()
    const outputs = Array.from({ length: 10_000 }, (_, at) => session.put(request(1_000 + at)))
    const sent = outputs.flat()
    expect(callsIn(sent)).toHaveLength(AHEAD_MAX)
    const pings = sent.flatMap((output, at) =>
      output.kind === 'send' && output.call.kind === 'ping' ? [at] : [],
    )
    expect(pings).toEqual([1, 2, 3, 4].map((n) => (n * AHEAD_MAX) / 4 + n - 1))
    const rest = answerAll(session)
    expect([...callsIn(sent), ...rest].map(({ call }) => call)).toEqual(
      Array.from({ length: 10_000 }, (_, at) => 1_000 + at),
    )
  })

  // The lease of 1,000 ms allows a delay of 125 ms.
  test.each([
    [125, 4_096],
    [250, 2_048],
    [900, 1_024],
  ])('after a full window has taken %i ms, are sent %i at a time', (tookMs, window) => {
    const session = readyBench()
    for (let at = 0; at < 10_000; at += 1) session.put(request(1_000 + at))
    expect(callsIn(session.pong(3 + tookMs))).toHaveLength(window)
  })

  test('get the full window back when the node is fast again', () => {
    const session = readyBench()
    for (let at = 0; at < AHEAD_MAX; at += 1) session.put(request(1_000 + at))
    const { conn } = session.machine.failover
    conn.onPong({ call: session.machine.nextNumber() - 1, authorityMs: 0 }, 60_000)
    expect(conn.window).toBe(1_024)
    for (let call = 100; call < 600; call += 1) {
      conn.ping(60_000, call)
      conn.onPong({ call, authorityMs: 2_000 }, 60_001)
    }
    expect(conn.window).toBe(AHEAD_MAX)
  })

  test('that fill a narrowed window are followed by a ping', () => {
    const { machine, event, put } = readyBench()
    const sent = Array.from({ length: 3_000 }, (_, at) => put(request(1_000 + at))).flat()
    const ping = sent.findLast(({ call }) => call.kind === 'ping').call
    machine.failover.conn.lease.lastGrant = { at: 0, authorityMs: 200 }
    expect(kinds(event({ ...ping, kind: 'pong', authorityMs: 200 }, 39))).toContain('send ping')
  })

  test('that wait for their locks hold up nobody', () => {
    const session = readyBench()
    for (let at = 0; at < AHEAD_MAX; at += 1) session.put(request(1_000 + at))
    session.pong(4)
    // None of them has a completion.
    expect(callsIn(session.put(request(99_999)))).toHaveLength(1)
  })

  test('that were not sent yet end with the session', () => {
    const session = readyBench()
    for (let at = 0; at < AHEAD_MAX + 5; at += 1) session.put(request(1_000 + at))
    const outputs = session.event({ kind: 'closed', reason: 'node-stopped' }, 4)
    expect(outputs.filter(({ kind }) => kind === 'completed')).toHaveLength(AHEAD_MAX + 5)
  })

  test('go out before the program closes its session: what it gave up is not to stay an orphan', () => {
    const session = readyBench()
    const unlock = (call: number): LockCall => ({ kind: 'unlock', call, lock: call })
    for (let at = 0; at < AHEAD_MAX + 5; at += 1) session.put(unlock(1_000 + at))
    session.machine.handle({ kind: 'close' }, 4)
    const sent = callsIn(session.machine.drain())
    expect(sent.map(({ kind }) => kind)).toEqual([...Array(5).fill('unlock'), 'close'])
  })
})
