/** Locks survive the crash of a node that is alone. The names V1 to V6 are those of `saved-locks.ts`. */
import { expect, test } from 'vitest'
import { CLIENT_LIMITS } from '../src/limits.ts'
import { type Bench, bench, kinds } from './session-bench.ts'

const keptMs = 10_000

function opened(outliveMs = 0, mayBreak = false): Bench {
  const survival = { ticket: 'a-ticket-of-this-test', outliveMs }
  const session = bench(CLIENT_LIMITS, { survival, mayBreak })
  session.event({ kind: 'opened', session: 's', leaseMs: keptMs, node: 'n1', saves: true }, 0)
  session.pong(0, 7_000)
  return session
}

function take(session: Bench): number {
  const request = session.request(3)
  session.grant(request, 3)
  return request.lock
}

/** Asks for a save. The returned function gives the node's answer. */
function save(session: Bench, terms: { keptMs?: number; outlives?: true } = {}): () => unknown {
  const call = session.machine.nextNumber()
  session.put({ kind: 'save', call })
  return () => session.event({ kind: 'saved', call, keptMs, ...terms }, 3)
}

test('V1: a crash costs the locks that were granted or converted after the save began', () => {
  const session = opened()
  const [kept, converted] = [take(session), take(session)]
  const answer = save(session)
  const late = take(session)
  answer()
  const terms = { mode: 'PR', noQueue: false, queueFair: false, useValue: false } as const
  const call = session.machine.nextNumber()
  session.through({ kind: 'convert', call, lock: converted, ...terms }, { outcome: 'granted' })

  const lost = session.disconnect(100).flatMap((one) => (one.kind === 'lost' ? [one.lock] : []))
  expect(lost).toEqual([converted, late])
  expect(session.machine.backupOf(kept)).toBe('held')
  expect([session.trusts(9_700), session.trusts(9_800)]).toEqual([true, false])
})

test('the heir names a lock as lost that the crash has cost, when that lock still comes', () => {
  const [session, heir] = [opened(), opened()]
  take(session)
  save(session)()
  const lock = take(session)
  session.disconnect(100)
  heir.continue(session, 101)
  expect(heir.event({ kind: 'inherited', lock, mode: 'EX' }, 102)).toMatchObject([
    { call: { kind: 'give-up', locks: [lock], lost: [lock] } },
  ])
})

test.each([
  ['V2: in time', 4_900, false, 'adrift'],
  ['V2: when the node may have forgotten the locks', 4_910, false, 'ended'],
  ['V3: by the program itself', 100, true, 'ended'],
])('the connection ends, %s', (_, now, isOwn, outcome) => {
  const session = opened()
  take(session)
  save(session)()
  session.machine.handle({ kind: 'disconnected', reason: 'cut', isOwn }, now)
  expect(kinds(session.machine.drain()).at(-1)).toBe(outcome)
})

test.each([
  [3_000, false],
  [0, true],
])('V3: a save gives no trust over a connection that may break: outliveMs %i', (ms, mayBreak) => {
  const session = opened(ms, mayBreak)
  take(session)
  save(session)()
  session.disconnect(100)
  expect([session.machine.canSave, session.trusts(7_000)]).toEqual([false, false])
})

test.each([false, true])(
  'V5: after any break the trust counts from the save; own end: %s',
  (isOwn) => {
    const session = opened(keptMs, true)
    take(session)
    save(session, { outlives: true })()
    session.tick(400)
    session.pong(400)
    session.machine.handle({ kind: 'disconnected', reason: 'cut', isOwn }, 500)
    expect([session.trusts(9_700), session.trusts(9_800)]).toEqual([true, false])
  },
)

test.each([false, true])(
  'V5: after a break, a lock that is not saved stays until its last moment; an heir waits: %s',
  (hasHeir) => {
    const [session, heir] = [opened(keptMs, true), opened(keptMs, true)]
    const kept = take(session)
    save(session, { outlives: true })()
    const late = take(session)
    expect(kinds(session.disconnect(100))).not.toContain('lost')
    if (hasHeir) heir.continue(session, 200)
    const lastAt = session.machine.deadline() ?? 0
    expect(lastAt).toBeCloseTo(session.machine.trustedUntil - 300)
    const lost = session.tick(lastAt).flatMap((one) => (one.kind === 'lost' ? [one.lock] : []))
    expect([lost, session.machine.backupOf(kept)]).toEqual([[late], 'held'])
    expect(session.trusts(9_700)).toBe(!hasHeir)
  },
)

test('the session renews the save by itself, and so does its heir', () => {
  const [former, heir] = [opened(), opened()]
  const lock = take(former)
  const renews = (session: Bench, now: number): boolean => {
    session.tick(now)
    return kinds(session.pong(now)).includes('send save')
  }
  expect(renews(former, 400)).toBe(false)
  save(former)()
  expect([renews(former, 800), renews(former, 1_600)]).toEqual([false, true])
  former.disconnect(1_700)
  heir.continue(former, 1_800)
  heir.event({ kind: 'inherited', lock, mode: 'EX' }, 1_800)
  expect(renews(heir, 2_000)).toBe(true)
})

test('the session renews a short promise before it expires', () => {
  const session = opened()
  take(session)
  save(session, { keptMs: 2_000 })()
  session.tick(400)
  expect(kinds(session.pong(400))).toContain('send save')
})

test('V4: the heir does not write a value again, because the crashed node may have had a newer one', () => {
  const [former, heir] = [opened(), opened()]
  const [kept, lock] = [take(former), take(former)]
  save(former)()
  former.put({ kind: 'unlock', call: former.machine.nextNumber(), lock, value: Uint8Array.of(1) })
  former.disconnect(100)
  const [sent] = heir.continue(former, 200).flatMap((one) => (one.kind === 'send' ? one.call : []))
  for (const one of [kept, lock]) heir.event({ kind: 'inherited', lock: one, mode: 'EX' }, 200)
  const continued = heir.event({ kind: 'continued', call: sent?.call ?? 0, isKnown: true }, 200)
  expect(kinds(continued)).toContain('continued')
  expect(kinds(continued)).not.toContain('send unlock')
})

test('V6: the program gets no grant that arrives after the session has given up its connection', () => {
  const session = opened(keptMs, true)
  take(session)
  save(session, { outlives: true })()
  const request = session.request(3)
  for (const now of [400, 800, 1_200]) session.tick(now)
  expect(kinds(session.grant(request, 1_600))).toEqual(['room', 'adrift'])
  expect(session.trusts(9_700)).toBe(true)
})
