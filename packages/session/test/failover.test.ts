/** The rules of `docs/failover.md` that the client keeps. */
import { describe, expect, test } from 'vitest'
import { SECOND_LOOK_MS } from '../src/connection/session-lease.ts'
import { AUTHORITY_MS, LastingBench } from './lasting-bench.ts'

const LEAVING = { kind: 'leaving', forMs: 5_000 }

function holding(options) {
  const session = new LastingBench(options)
  session.hold()
  return session
}

describe('the session looks for another node', () => {
  test.each([
    ['its connection ends', (session) => session.cut(1)],
    ['its node leaves', (session) => session.event(1, LEAVING)],
    [
      'its node has lost its lease',
      (session) => session.event(1, { kind: 'closed', reason: 'authority-lost' }),
    ],
    [
      'its node has not answered for a third of a lease',
      (session) => {
        session.ping()
        session.pass(AUTHORITY_MS / 3 + SECOND_LOOK_MS)
      },
    ],
  ])('when %s', (_, trouble) => {
    const session = holding()
    session.pass(AUTHORITY_MS / 5)
    trouble(session)
    expect(session.take()).toContain('dial')
    session.replayAt(2)
    session.event(2, { kind: 'resumed' })
    expect(session.take().filter((step) => !step.startsWith('1 '))).toEqual([
      ...['2 introduce', '2 attach', 'new promise', 'tell failing-over', '2 confirm'],
      ...['2 reclaim', '2 reclaims-end', 'tell failed-over'],
    ])
  })

  test('not while the program sends no pings', () => {
    const session = holding()
    session.pass(2_500)
    expect(session.take()).toEqual([])
  })

  test('no more when its node answers again', () => {
    const session = holding()
    session.pass(AUTHORITY_MS / 5)
    session.ping()
    session.pass(1_000 + SECOND_LOOK_MS)
    session.dialed(2)
    session.take()
    session.pong(1)
    expect(session.take()).toEqual(['2 close', '2 hang-up'])
  })

  test.each(['revoked', 'session-expired', 'refused'])('not after `closed` with %s', (reason) => {
    const session = holding()
    session.event(1, { kind: 'closed', reason })
    session.cut(1)
    expect(session.take()).toEqual(['tell closed', 'ended'])
  })

  test('not at a node that has not attached the session', () => {
    const session = holding({ canFailOver: false })
    session.event(1, LEAVING)
    session.cut(1)
    expect(session.take()).toEqual(['tell leaving', 'ended'])
  })

  test('with pauses when each route ends at once', () => {
    const session = holding()
    let route = 1
    for (session.cut(route); session.take().includes('dial') && route < 20; session.cut(route)) {
      route += 1
      session.replayAt(route)
      session.take()
    }
    expect(route).toBeLessThan(10)
    session.pass(100)
    expect(session.take()).toEqual(['dial'])
  })
})

test('each pong counts from its own ping, in whatever order they come', () => {
  const session = holding()
  const pings = [100, 200, 300].map((now) => Object.assign(session, { now }).call({ kind: 'ping' }))
  for (const at of [1, 0, 2]) session.event(1, { ...pings[at], kind: 'pong', authorityMs: 3_000 })
  expect(session.outputs.flatMap(({ news }) => news?.at ?? [])).toEqual([200, 100, 300])
})

describe('C1: no gap', () => {
  test('the session ends with its trust', () => {
    const session = holding()
    session.cut(1)
    session.pass(2_800)
    expect(session.take()).not.toContain('ended')
    session.pass(200)
    expect(session.take()).toEqual(['ended'])
  })

  test.each([
    ['late', (session) => Object.assign(session, { now: AUTHORITY_MS })],
    ['after a suspend', (session) => session.put({ kind: 'clock-jumped' })],
  ])('a lease that comes %s is not confirmed', (_, gap) => {
    const session = holding()
    session.cut(1)
    session.pass(2_500)
    session.dialed(2)
    gap(session)
    session.promise(2)
    expect(session.take()).toEqual(expect.not.arrayContaining(['2 confirm', 'new promise']))
    expect(session.machine.deadline()).toBe(undefined)
  })

  test('a session without locks moves after a gap, and ends when no node is up', () => {
    const session = new LastingBench()
    session.pass(5_000)
    session.cut(1)
    session.replayAt(2)
    expect(session.sent('confirm')).toEqual([{ kind: 'confirm', call: expect.any(Number) }])
    session.cut(2)
    session.put({ kind: 'not-dialed', goesOn: true })
    expect(session.take().at(-1)).toBe('ended')
  })
})

describe('a step of synchronous work outlasts the first lease of the next node', () => {
  function attached() {
    const session = holding()
    session.ping()
    session.pong(1, AUTHORITY_MS, { extendedMs: 10_000 })
    session.cut(1)
    session.dialed(2)
    return session
  }

  test('its pong is not confirmed', () => {
    const session = attached()
    session.now += 5_000
    session.promise(2)
    expect(session.sent('confirm')).toEqual([])
  })

  test('if it expires behind the confirm, the session goes on to another node', () => {
    const session = attached()
    session.now += 2_000
    session.promise(2)
    session.event(2, { kind: 'closed', reason: 'session-expired' })
    session.pass(200)
    session.replayAt(3)
    const ends = session.take().filter((step) => /confirm|closed|ended/.test(step))
    expect(ends).toEqual(['2 confirm', '3 confirm'])
  })

  test('an embedded session then fails over to its own node again', () => {
    const session = holding({ isEmbedded: true })
    session.event(1, { kind: 'route-lost' })
    session.replayAt(2)
    session.event(2, { kind: 'closed', reason: 'session-expired' })
    session.pass(200)
    session.replayAt(3)
    const ends = session.take().filter((step) => /confirm|closed|ended/.test(step))
    expect(ends).toEqual(['2 confirm', '3 confirm'])
  })
})

describe('C2: only the newest attach', () => {
  test.each([
    ['does not answer', (session) => session.pass(950)],
    ['promises nothing', (session) => session.promise(2, 0)],
    ['promises too little', (session) => session.promise(2, 500)],
    ['leaves', (session) => session.event(2, LEAVING)],
  ])('a node that %s gets no confirm, and the next one a higher number', (_, trouble) => {
    const session = holding()
    session.cut(1)
    session.dialed(2)
    trouble(session)
    session.dialed(3)
    session.promise(2)
    session.promise(3)
    expect(session.sent('attach').map(({ route }) => route)).toEqual([2, 3])
    expect(session.take().filter((step) => step.endsWith('confirm'))).toEqual(['3 confirm'])
  })

  test('after the confirm the earlier node gives no lock and no lease', () => {
    const session = holding()
    const waiting = session.request()
    session.event(1, LEAVING)
    session.ping()
    session.replayAt(2)
    session.take()
    session.complete(waiting)
    session.pong(1, 9_000)
    expect(session.outputs).toEqual([])
  })

  test('the confirm names the lease that the session keeps', () => {
    const session = holding()
    session.ping()
    session.pong(1, AUTHORITY_MS, { extendedMs: 10_000 })
    session.pass(500)
    session.cut(1)
    session.replayAt(2)
    const [{ leaseMs }] = session.sent('confirm')
    expect(leaseMs).toBeGreaterThan(9_000)
    session.cut(2)
    session.pass(leaseMs - 1)
    expect(session.take()).not.toContain('ended')
    session.pass(1)
    expect(session.take()).toContain('ended')
  })

  test('a node of 0.5.0 gets the confirm only when its own lease lasts as long', () => {
    const session = holding()
    session.ping()
    session.pong(1, AUTHORITY_MS, { extendedMs: 9_000 })
    session.cut(1)
    session.dialed(2)
    session.promise(2, AUTHORITY_MS, { epoch: undefined })
    expect(session.take()).not.toContain('2 confirm')
    session.pass(100)
    session.pong(2, AUTHORITY_MS, { epoch: undefined, offeredMs: 9_000 })
    expect(session.sent('confirm')).toEqual([
      expect.not.objectContaining({ leaseMs: expect.anything() }),
    ])
  })

  test('a ban at the next node ends the session', () => {
    const session = holding()
    session.cut(1)
    session.dialed(2)
    session.take()
    session.event(2, { kind: 'closed', reason: 'revoked' })
    expect(session.take()).toEqual(['tell closed', '2 hang-up', 'ended'])
  })
})

describe('the earlier connection', () => {
  function moved() {
    const session = holding()
    session.event(1, LEAVING)
    session.replayAt(2)
    session.event(2, { kind: 'resumed' })
    return session
  }

  test('ends without `close`, which would free the locks', () => {
    expect(
      moved()
        .take()
        .filter((step) => step.startsWith('1 ')),
    ).toEqual(['1 hang-up'])
  })
})

describe('C4: order', () => {
  test('unanswered calls come before those of the failover, and only `status` passes', () => {
    const session = holding()
    const { lock } = session.request()
    session.cut(1)
    session.call({ kind: 'cancel', lock })
    session.dialed(2)
    session.take()
    session.promise(2)
    session.call({ kind: 'query', what: 'status' })
    session.call({ kind: 'unlock', lock })
    session.event(2, { kind: 'resumed' })
    expect(session.take()).toEqual([
      ...[
        'new promise',
        'tell failing-over',
        '2 confirm',
        '2 reclaim',
        '2 request',
        '2 reclaims-end',
      ],
      ...['2 query', 'tell failed-over', '2 cancel', '2 unlock'],
    ])
  })

  test('a `status` that the new route has got is not repeated', () => {
    const session = holding()
    session.cut(1)
    session.dialed(2)
    session.promise(2)
    session.call({ kind: 'query', what: 'status' })
    session.event(2, { kind: 'resumed' })
    expect(session.sent('query')).toHaveLength(1)
  })

  test('a long replay waits for a pong after each portion', () => {
    const session = new LastingBench()
    for (let count = 0; count < 5_000; count += 1) session.hold()
    session.cut(1)
    session.replayAt(2)
    const reclaimed = () => session.sent('reclaim').flatMap(({ entries }) => entries).length
    expect(reclaimed()).toBeLessThan(5_000)
    // The first pong is for the ping that follows the confirm.
    session.pong(2)
    session.pong(2)
    expect([reclaimed(), session.take().at(-1)]).toEqual([5_000, '2 reclaims-end'])
  })
})

describe('a single node', () => {
  test('that stops in order grants a last lease, which counts from the last answered ping', () => {
    const session = holding()
    session.pass(1_000)
    session.event(1, { kind: 'closed', reason: 'node-stopped', keptMs: 5_000 })
    expect(session.outputs[0].news).toEqual({ kind: 'answered', at: 0, authorityMs: 5_000 })
    session.pass(3_800)
    expect(session.take()).not.toContain('ended')
    session.pass(200)
    expect(session.take()).toEqual(['tell closed', 'ended'])
  })
})
