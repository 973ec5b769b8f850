import { expect, test } from 'vitest'
import { createLockEngine, type LockEngine, timeBoundsMs } from '../src/index.ts'
import { World } from './harness/world.ts'

const plain = { noQueue: false, useValue: false, notify: false } as const
const resource = { space: 's', name: 'r' }

/** The times in EX, as the number of locks below each bound. */
function counted(engine: LockEngine, what: 'waited' | 'held'): Readonly<Record<string, number>> {
  const times = engine.times[what].read().find(({ mode }) => mode === 'EX')
  const named = (times?.counts ?? []).map((count, at) => [String(timeBoundsMs[at]), count] as const)
  return Object.fromEntries(named.filter(([, count]) => count > 0))
}

/** Starts one node with two sessions. */
function started(loneLocks: boolean): LockEngine {
  const engine = createLockEngine({ loneLocks })
  const members = [{ id: 1, joined: 1, eligible: true, weight: 1, name: 'n1' }]
  engine.install(
    { epoch: 1, founded: 1, lastActive: 0, self: 1, members, notes: [], evicted: [] },
    0,
  )
  engine.transfers()
  engine.resume()
  engine.activate(0)
  engine.open(0)
  for (const session of [1, 2]) engine.handle({ kind: 'session-opened', session, label: 'a' }, 0)
  return engine
}

test.each([true, false])('the master counts waits and holds (compact locks: %s)', (loneLocks) => {
  const engine = started(loneLocks)
  const request = (session: number, now: number): void => {
    const call = { ...plain, kind: 'request', call: 1, lock: 1, resource, mode: 'EX' } as const
    engine.handle({ kind: 'call', session, call }, now)
  }
  const unlock = (session: number, now: number): void =>
    engine.handle({ kind: 'call', session, call: { kind: 'unlock', call: 2, lock: 1 } }, now)
  request(1, 1_000)
  request(2, 1_050)
  expect([counted(engine, 'waited'), counted(engine, 'held')]).toEqual([{ 1: 1 }, {}])
  unlock(1, 6_000)
  expect([counted(engine, 'waited'), counted(engine, 'held')]).toEqual([
    { 1: 1, 10000: 1 },
    { 10000: 1 },
  ])
  unlock(2, 6_005)
  expect(counted(engine, 'held')).toEqual({ 10: 1, 10000: 1 })
})

test.each([
  ['is denied', { noQueue: true }],
  ['loses a conversion deadlock', {}],
])('a lock whose conversion %s is granted for as long as it was before', (_how, terms) => {
  const world = new World({ nodes: 1 })
  const ahead = world.request(world.session(1), 'r', 'PR')
  const lock = world.request(world.session(1), 'r', 'PR')
  world.convert(ahead, 'EX')
  const since = () =>
    world
      .node(1)
      .engine.locks(10)
      .map(({ queue, since: at }) => [queue, at])
  const before = since()
  world.cluster.now += 1_000
  world.convert(lock, 'EX', terms)
  expect(lock.completions.at(-1)?.outcome).not.toBe('granted')
  expect(since()).toEqual(before)
})

test('a lock whose conversion was queued and cancelled is granted since then', () => {
  const world = new World({ nodes: 1 })
  world.request(world.session(1), 'r', 'PR')
  const lock = world.request(world.session(1), 'r', 'PR')
  world.convert(lock, 'EX')
  world.cluster.now += 1_000
  world.cancel(lock)
  const times = world
    .node(1)
    .engine.locks(10)
    .map(({ since }) => since)
  expect(times).toEqual([0, 1_000])
})
