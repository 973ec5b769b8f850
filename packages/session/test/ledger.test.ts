/** What the next node hears of a session's locks. */
import { expect, test } from 'vitest'
import { createCallReader, createCallWriter } from '../src/wire.ts'
import { LastingBench } from './lasting-bench.ts'

function replayOf(session) {
  session.take()
  session.cut(1)
  session.replayAt(2)
  const reclaims = session.sent('reclaim')
  return {
    entries: reclaims.flatMap((one) => one.entries),
    places: reclaims.flatMap((one) => one.places),
  }
}

test('a lock comes with its terms, its last grant and a copy of its value, and parents come first', () => {
  const session = new LastingBench()
  const value = { bytes: Uint8Array.of(7), valid: true, sequence: 3 }
  const noted = { sequence: 3, valid: true }
  const parent = session.hold({ mode: 'PR', owner: 'me', persistent: true }, { value, noted })
  const range = { start: 1n, end: 5n }
  const child = session.hold({ parent, mode: 'NL' })
  session.pass(100)
  const convert = session.call({ kind: 'convert', lock: child, mode: 'EX' })
  session.complete(convert, { token: 9n, range })
  value.bytes[0] = 0
  session.pass(50)
  expect(replayOf(session).entries).toMatchObject([
    {
      lock: parent,
      mode: 'PR',
      owner: 'me',
      persistent: true,
      heldMs: 150,
      value: { bytes: Uint8Array.of(7) },
    },
    { lock: child, parent, mode: 'EX', token: 9n, range, call: convert.call, heldMs: 50 },
  ])
})

test('locks that have ended do not come', () => {
  const session = new LastingBench()
  const [top, below, lost, revoked, kept] = [1, 2, 3, 4, 5].map(() => session.hold())
  const unlock = session.call({ kind: 'unlock', lock: top, subtree: true })
  session.complete(unlock, { outcome: 'unlocked', also: [below] })
  session.event(1, { kind: 'lost', lock: lost })
  session.call({ kind: 'give-up', locks: [revoked] })
  session.complete(session.request(), { outcome: 'denied' })
  expect(replayOf(session).entries).toMatchObject([{ lock: kept }])
  expect(session.sent('confirm')).toMatchObject([{ entries: 1 }])
})

test('a call on a lock that was given up during a move has an answer', () => {
  const session = new LastingBench()
  const lock = session.hold()
  session.cut(1)
  session.call({ kind: 'give-up', locks: [lock] })
  session.call({ kind: 'unlock', lock })
  session.replayAt(2)
  session.event(2, { kind: 'resumed' })
  expect(session.take().filter((one) => /lost|give-up|unlock/.test(one))).toEqual([
    'tell lost',
    '2 give-up',
  ])
})

test('a waiting call comes again with its number and its place, which the program does not hear', () => {
  const session = new LastingBench()
  const request = session.request()
  const { call, lock } = request
  session.event(1, { kind: 'queued', call, lock, place: 12 })
  expect(session.take()).toEqual(['1 request'])
  session.pass(70)
  expect(replayOf(session).places).toEqual([{ call, lock, place: 12, waitedMs: 70 }])
  expect(session.sent('request')).toEqual([request])
})

test('open lockspaces come first, and the session ends when one is refused', () => {
  const session = new LastingBench()
  const attributes = { valueBytes: 8 }
  for (const [kind, space] of [
    ['open-space', 'a'],
    ['open-space', 'b'],
    ['leave-space', 'b'],
  ])
    session.event(1, { kind: 'space', call: session.call({ kind, space }).call, space, attributes })
  session.hold()
  replayOf(session)
  const opened = session.sent('open-space')
  expect(opened).toMatchObject([{ space: 'a', attributes, again: true }])
  session.event(2, { kind: 'refused', call: opened[0].call, reason: 'no right' })
  expect(session.take().slice(-4)).toEqual([
    '2 open-space',
    '2 reclaim',
    '2 reclaims-end',
    'tell closed',
  ])
})

test.each(['purge', 'revoke', 'order'])(
  'an unanswered %s is in doubt, and is not repeated',
  (kind) => {
    const session = new LastingBench()
    const { call } = session.call({ kind })
    replayOf(session)
    expect(session.sent(kind)).toEqual([])
    expect(session.outputs).toContainEqual({
      kind: 'event',
      event: { kind: 'failing-over', doubts: [call] },
    })
  },
)

test.each([
  [false, 'unknown'],
  [true, 'unlocked'],
])(
  'an unanswered unlock with `orphan` is not repeated (persistent: %s), and ends %s',
  (persistent, outcome) => {
    const session = new LastingBench()
    const { call } = session.call({
      kind: 'unlock',
      lock: session.hold({ persistent }),
      orphan: true,
    })
    expect(replayOf(session).entries).toEqual([])
    expect(session.outputs).toContainEqual(
      expect.objectContaining({ event: expect.objectContaining({ call, outcome }) }),
    )
    expect(session.take()).toContain(`tell ${outcome}`)
  },
)

test('each reclaim of the largest locks fits into a frame, and the node can read it', () => {
  const session = new LastingBench()
  const long = '\xff'.repeat(255)
  const terms = { resource: { space: long, name: long }, owner: long, label: long }
  const value = { bytes: new Uint8Array(1_024), valid: true, sequence: 1 }
  for (let count = 0; count < 100; count += 1)
    session.hold(terms, { token: 1n, value, noted: { sequence: 1, valid: true } })
  const { entries } = replayOf(session)
  const wire = { frameBytesMax: 65_536 }
  const reader = createCallReader(wire)
  const read = createCallWriter(wire)
    .encode(session.sent('reclaim'))
    .map((frame) => reader.decode(frame))
  expect(read.filter(({ ok }) => !ok)).toEqual([])
  expect(read.flatMap(({ items }) => items.flatMap((call) => call.entries)).length).toBe(
    entries.length,
  )
})

test('a ledger that is too large to sort lists each lock once, after its parent', () => {
  const session = new LastingBench()
  for (let tree = 0; tree < 3_400; tree += 1) {
    session.hold({ parent: session.hold({ parent: session.hold() }) })
    session.ping()
    session.pong(1)
  }
  session.cut(1)
  session.replayAt(2)
  for (let round = 0; round < 100; round += 1) session.pong(2)
  const entries = session.sent('reclaim').flatMap((one) => one.entries)
  const places = new Map(entries.map(({ lock }, at) => [lock, at]))
  expect([entries.length, places.size]).toEqual([10_200, 10_200])
  expect(entries.filter(({ parent }, at) => places.get(parent) > at)).toEqual([])
})

test.each([
  ['stays while it has a child', false, 2],
  ['goes after its last child', true, 0],
])('a parent that is to become an orphan %s', (_, unlocksChild, count) => {
  const session = new LastingBench()
  const parent = session.hold()
  const lock = session.hold({ parent })
  if (unlocksChild)
    session.complete(session.call({ kind: 'unlock', lock }), { outcome: 'unlocked' })
  session.call({ kind: 'unlock', lock: parent, orphan: true })
  expect(replayOf(session).entries).toHaveLength(count)
})

test('a failover reads only a window of unanswered calls in one step, and repeats all in order', () => {
  const session = new LastingBench()
  const read = new Set()
  const calls = Array.from({ length: 10_000 }, (_, at) => {
    const call = session.request()
    if (at % 500 === 0) session.pong(1)
    return Object.defineProperty(call, 'kind', { get: () => read.add(at) && 'request' }).call
  })
  session.take()
  read.clear()
  session.cut(1)
  session.replayAt(2)
  expect(read.size).toBeLessThanOrEqual(4_096)
  for (let round = 0; round < 20; round += 1) session.pong(2)
  expect(session.sent('request').map(({ call }) => call)).toEqual(calls)
})
