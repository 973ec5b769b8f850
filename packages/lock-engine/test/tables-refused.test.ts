/** The refused calls, row by row. Each refusal names the flag, and changes nothing. */
import { describe, expect, test } from 'vitest'
import type { LockMode } from '../src/model/messages.ts'
import { type Completion, type Held, type Session, type Words, World } from './harness/world.ts'
import {
  atTheMaster,
  awayFromIt,
  Bench,
  convertWords,
  inWords,
  type RequestFlags,
  requestWords,
  resource,
} from './tables/bench.ts'
import {
  refusedAdoptions,
  refusedConversions,
  refusedRequests,
  refusedUnlocks,
} from './tables/refusals.ts'

/** All locks that the nodes hold and master. */
function stateOf({ world }: Bench): readonly unknown[] {
  return world.cluster.processes.map(({ engine }) => [engine.held(), engine.locks(1_000)])
}

/** Gives a call that must be refused, by the node itself, with no message to anybody. */
function refuse(bench: Bench, session: Session, words: Words): Completion | undefined {
  const before = stateOf(bench)
  const { sent } = bench.world.cluster
  const end = bench.give(session, words)
  expect(end?.outcome).toBe('refused')
  expect(stateOf(bench)).toEqual(before)
  expect(bench.world.cluster.sent).toBe(sent)
  return end
}

function adoptWords(lock: Held, mode: LockMode, flags: RequestFlags): Words {
  const asked = { resource, mode, useValue: false, notify: false, ...flags }
  return { kind: 'adopt', lock: lock.number, ...asked }
}

describe.each([atTheMaster, awayFromIt])('$where', (place) => {
  test.each(refusedRequests)('a request with $what', ({ mode = 'EX', flags, names }) => {
    const bench = new Bench(place)
    const session = bench.open(place.home)
    const lock = bench.world.newLock(session)
    const end = refuse(bench, session, requestWords(lock, mode, flags))
    expect(end?.reason).toMatch(names)
    expect(end?.mode).toBeUndefined()
    // The number of the lock is as unused as before, or as used: no lock has it.
    expect(bench.unlock(lock)?.outcome).toBe('refused')
  })

  test.each(refusedAdoptions)('an adoption with $what', ({ mode = 'EX', flags, names }) => {
    const bench = new Bench(place)
    const session = bench.open(place.home)
    const end = refuse(bench, session, adoptWords(bench.world.newLock(session), mode, flags))
    expect(end?.reason).toMatch(names)
  })

  test.each(refusedConversions)('a conversion with $what', ({ from, to, flags, names }) => {
    const bench = new Bench(place)
    bench.writeBefore()
    const lock = bench.request(from)
    const end = refuse(bench, lock.session, convertWords(lock, to, flags))
    expect(end?.reason).toMatch(names)
    expect(end?.mode).toBe(from)
    expect(inWords(bench.unlock(lock))).toBe('unlocked')
    expect(bench.valueNow()).toBe('before #1')
  })

  test.each(refusedUnlocks)('an unlock with $what', ({ from, flags, names }) => {
    const bench = new Bench(place)
    bench.writeBefore()
    const lock = bench.request(from)
    const end = refuse(bench, lock.session, { kind: 'unlock', lock: lock.number, ...flags })
    expect(end?.reason).toMatch(names)
    expect(end?.mode).toBe(from)
    expect(inWords(bench.unlock(lock))).toBe('unlocked')
    expect(bench.valueNow()).toBe('before #1')
  })

  test('a conversion of a lock that waits', () => {
    const bench = new Bench(place)
    bench.requestBeside('EX')
    const lock = bench.request('PR')
    const end = refuse(bench, lock.session, convertWords(lock, 'CR', {}))
    expect(end?.reason).toMatch(/waits|granted/)
  })

  test('a conversion of a lock that converts', () => {
    const bench = new Bench(place)
    bench.requestBeside('PR')
    const lock = bench.request('PR')
    expect(bench.convert(lock, 'EX')).toBeUndefined()
    const end = refuse(bench, lock.session, convertWords(lock, 'CR', {}))
    expect(end?.reason).toMatch(/waits|convert/)
    expect(end?.mode).toBe('PR')
  })

  test('calls for a lock that nobody knows', () => {
    const bench = new Bench(place)
    const session = bench.open(place.home)
    const lock = bench.world.newLock(session)
    const { number } = lock
    const calls: readonly Words[] = [
      convertWords(lock, 'CR', {}),
      { kind: 'unlock', lock: number },
      { kind: 'unlock', lock: number, force: true },
      { kind: 'unlock', lock: number, subtree: 'with' },
      { kind: 'unlock', lock: number, subtree: 'below' },
    ]
    for (const words of calls) {
      expect(refuse(bench, session, words)?.reason).toMatch(/lock/)
    }
    const end = bench.give(session, { kind: 'cancel', lock: number })
    expect(inWords(end)).toBe('nothing-to-cancel')
  })

  test('a request under the number of another lock', () => {
    const bench = new Bench(place)
    const lock = bench.request('EX')
    expect(refuse(bench, lock.session, requestWords(lock, 'EX', {}))?.reason).toMatch(/lock/)
  })

  test('a child of a parent that is not granted, of another owner, or under masterHere', () => {
    const bench = new Bench(place)
    bench.requestBeside('EX')
    const waiting = bench.request('PR')
    const { session } = waiting
    const owned = bench.request(
      'NL',
      { owner: 't1', resource: { ...resource, name: 's' } },
      session,
    )
    const free = bench.request('NL', { resource: { ...resource, name: 't' } }, session)
    expect([waiting, owned, free].map((lock) => inWords(lock.completions[0]))).toEqual([
      'pending',
      'granted NL',
      'granted NL',
    ])
    const rows = [
      [/parent/, { parent: waiting.number }],
      [/parent|owner/, { parent: owned.number }],
      [/parent|owner/, { parent: owned.number, owner: 't2' }],
      [/masterHere|parent/, { parent: free.number, masterHere: true }],
    ] as const
    for (const [names, flags] of rows) {
      const end = refuse(bench, session, requestWords(bench.world.newLock(session), 'NL', flags))
      expect(end?.reason).toMatch(names)
    }
  })

  test('a child of a converting parent is granted', () => {
    const bench = new Bench(place)
    bench.requestBeside('PR')
    const parent = bench.request('PR')
    expect(bench.convert(parent, 'EX')).toBeUndefined()
    const child = bench.request('EX', { parent: parent.number }, parent.session)
    expect(inWords(child.completions[0])).toBe('granted EX')
  })

  test('a child in another lockspace than its parent', () => {
    const bench = new Bench(place)
    const parent = bench.request('NL')
    const { session } = parent
    const elsewhere = { space: 'elsewhere', name: 'r' }
    const words = requestWords(bench.world.newLock(session), 'NL', {
      parent: parent.number,
      resource: elsewhere,
    })
    expect(refuse(bench, session, words)?.reason).toMatch(/space|parent/)
  })

  test('a path of more than 1,024 bytes', () => {
    const bench = new Bench(place)
    const session = bench.open(place.home)
    const name = 'x'.repeat(255)
    const long = { space: 'test', name }
    let parent = bench.request('NL', { resource: long }, session)
    for (const level of [2, 3, 4]) {
      parent = bench.request('NL', { resource: long, parent: parent.number }, session)
      expect([level, inWords(parent.completions[0])]).toEqual([level, 'granted NL'])
    }
    const below = { parent: parent.number, resource: { space: 'test', name: 'y' } }
    const words = requestWords(bench.world.newLock(session), 'NL', below)
    expect(refuse(bench, session, words)?.reason).toMatch(/1,?024|long|bytes/)
  })

  test('a 17th level', () => {
    const bench = new Bench(place)
    const session = bench.open(place.home)
    let parent = bench.request('CR', {}, session)
    for (let level = 2; level <= 16; level += 1) {
      parent = bench.request('CR', { parent: parent.number }, session)
      expect([level, inWords(parent.completions[0])]).toEqual([level, 'granted CR'])
    }
    const words = requestWords(bench.world.newLock(session), 'CR', { parent: parent.number })
    expect(refuse(bench, session, words)?.reason).toMatch(/level|parent/)
  })

  test('an unlock with locks below it, by force too', () => {
    const bench = new Bench(place)
    const parent = bench.request('EX')
    bench.request('CR', { parent: parent.number }, parent.session)
    for (const flags of [{}, { force: true }]) {
      const words = { kind: 'unlock', lock: parent.number, ...flags } as const
      const end = refuse(bench, parent.session, words)
      expect([end?.code, end?.mode]).toEqual(['children', 'EX'])
      expect(end?.reason).toMatch(/subtree/)
    }
    expect(inWords(bench.unlock(parent, { subtree: 'with' }))).toBe('unlocked')
  })
})

test('a call of a session that is not open has no answer and harms nobody', () => {
  const bench = new Bench()
  const { session } = bench.request('CR')
  bench.world.close(session)
  expect(bench.give(session, requestWords(bench.world.newLock(session), 'EX', {}))).toBeUndefined()
  expect(inWords(bench.request('EX').completions[0])).toBe('granted EX')
})

test('a request that says it is an adoption is a request', () => {
  const bench = new Bench()
  const flags = { adopt: true, hashed: true } as never
  expect(inWords(bench.request('EX', flags).completions[0])).toBe('granted EX')
})

test.each([
  ['a session', { locksPerSessionMax: 2 }],
  ['a node', { locksMax: 2 }],
])('a lock beyond the limit of %s is refused with a code', (_what, limits) => {
  const world = new World({ limits, isRefereed: true })
  const session = world.session(1)
  const ask = (): Completion | undefined => {
    const lock = world.newLock(session)
    const call = world.call(session, requestWords(lock, 'NL', {}))
    return session.completions.get(call)
  }
  expect([ask(), ask(), ask()].map(inWords)).toEqual(['granted NL', 'granted NL', 'refused'])
  expect([...session.completions.values()].map(({ code }) => code)).toEqual([
    undefined,
    undefined,
    'quota',
  ])
  world.call(session, { kind: 'unlock', lock: 1 })
  expect(inWords(ask())).toBe('granted NL')
})

describe('while an unlock or a cancel is under way', () => {
  function under(words: (lock: Held) => Words): { bench: Bench; lock: Held; first: number } {
    const bench = new Bench(awayFromIt)
    bench.requestBeside('CR')
    const lock = bench.request('CR')
    const first = bench.world.call(lock.session, words(lock))
    expect(lock.session.completions.get(first)).toBeUndefined()
    return { bench, lock, first }
  }
  const unlock = (lock: Held): Words => ({ kind: 'unlock', lock: lock.number })

  test.each([
    ['an unlock', (lock: Held): Words => ({ kind: 'unlock', lock: lock.number })],
    ['a conversion', (lock: Held): Words => convertWords(lock, 'NL', {})],
    ['a child', (lock: Held): Words => requestWords(lock, 'NL', { parent: lock.number })],
  ])('%s is refused', (what, words) => {
    const { bench, lock, first } = under(unlock)
    const other = what === 'a child' ? bench.world.newLock(lock.session) : lock
    const asked = { ...words(lock), lock: other.number } as Words
    const second = bench.world.call(lock.session, asked)
    const end = lock.session.completions.get(second)
    expect(end?.outcome).toBe('refused')
    expect(end?.reason).toMatch(/unlock/)
    bench.world.settle()
    expect(inWords(lock.session.completions.get(first))).toBe('unlocked')
  })

  test('a second unlock by force ends with the first one', () => {
    const { bench, lock, first } = under(unlock)
    const second = bench.world.call(lock.session, {
      kind: 'unlock',
      lock: lock.number,
      force: true,
    })
    bench.world.settle()
    const ends = [first, second].map((call) => inWords(lock.session.completions.get(call)))
    expect(ends).toEqual(['unlocked', 'unlocked'])
  })

  test('a second cancel is refused', () => {
    const bench = new Bench(awayFromIt)
    bench.requestBeside('EX')
    const lock = bench.request('CR')
    const words = { kind: 'cancel', lock: lock.number } as const
    const first = bench.world.call(lock.session, words)
    const second = bench.world.call(lock.session, words)
    expect(lock.session.completions.get(second)?.outcome).toBe('refused')
    expect(lock.session.completions.get(second)?.reason).toMatch(/cancel/)
    bench.world.settle()
    expect(inWords(lock.session.completions.get(first))).toBe('cancelled')
    expect(lock.completions.map(({ outcome }) => outcome).sort()).toEqual([
      'cancelled',
      'cancelled',
      'refused',
    ])
  })
})
