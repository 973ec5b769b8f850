import { expect, test } from 'vitest'
import { createLockEngine, isLockMessage } from '../src/index.ts'
import type { LockMessage } from '../src/internal.ts'
import { nameIndexedBy, namesIndexed } from './harness/directory-node.ts'
import { openFirstView } from './harness/first-view.ts'
import { bytesOf, lastOutcome, World } from './harness/world.ts'

test('a name that keeps moving is asked for a few times at once, then after a pause', () => {
  const engine = createLockEngine({ limits: { lookupsAtOnce: 3, lookupPauseMs: 50 } })
  const members = [1, 2].map((id) => ({ id, joined: 1, eligible: true, weight: 1 }))
  openFirstView(engine, members)
  const name = nameIndexedBy(2, 2)
  engine.handle({ kind: 'session-opened', session: 1, label: 's' }, 0)
  const asked = { mode: 'EX', noQueue: false, useValue: false, notify: false } as const
  const resource = { space: 'test', name }
  const call = { kind: 'request', call: 1, lock: 1, resource, ...asked } as const
  engine.handle({ kind: 'call', session: 1, call }, 0)

  /** Node 2 always says that it is the master, and then that it is not. Counts the lookups. */
  const mislead = (now: number): number => {
    let lookups = 0
    for (let turn = 0; turn < 100; turn += 1) {
      const sent = engine.drain().flatMap((one) => (one.kind === 'send' ? [one.message] : []))
      lookups += sent.filter(({ kind }) => kind === 'lookup').length
      for (const message of sent.filter(isLockMessage).map(misleadingAnswer)) {
        if (message === undefined) continue
        engine.handle({ kind: 'received', from: 2, epoch: 1, message }, now)
      }
    }
    return lookups
  }

  const first = mislead(0)
  expect(first).toBeGreaterThan(0)
  expect(first).toBeLessThanOrEqual(4)
  const pause = engine.deadline()
  expect(pause).toBe(50)
  engine.handle({ kind: 'tick' }, 49)
  expect(mislead(49)).toBe(0)
  engine.handle({ kind: 'tick' }, 50)
  expect(mislead(50)).toBeGreaterThan(0)
  expect(engine.deadline()).toBeGreaterThan(50)
})

function misleadingAnswer(message: LockMessage): unknown {
  if (message.kind === 'lookup') {
    return { kind: 'master-is', lock: message.lock, master: 2, takenOver: 0 }
  }
  if (message.kind !== 'request') return undefined
  return { kind: 'not-master', lock: message.lock, ask: message.ask }
}

test('only so many masters are remembered without a lock on their names', () => {
  let lookups = 0
  const world = new World({
    nodes: 2,
    limits: { knownMastersMax: 2 },
    onSend: (_from, _to, message) => {
      if ((message as { kind: string }).kind === 'lookup') lookups += 1
    },
  })
  const names: string[] = []
  for (let number = 1; names.length < 4; number += 1) {
    const name = `${nameIndexedBy(1, 2)}/${number}`
    const lock = world.request(world.session(1), name, 'NL')
    if (lock.completions.length === 1) names.push(name)
  }
  world.settle()
  const session = world.session(2)
  const use = (name: string): number => {
    lookups = 0
    const lock = world.hold(session, name, 'CR')
    world.unlock(lock)
    world.settle()
    return lookups
  }
  expect(names.map(use)).toEqual([1, 1, 1, 1])
  expect(use(names[3] as string)).toBe(0)
  expect(use(names[0] as string)).toBe(1)
})

test('calls that have ended are not waited for: nothing is due once they are gone', () => {
  const world = new World({ nodes: 2 })
  const [holder, waiter] = [world.session(1), world.session(2)]
  const name = nameIndexedBy(1, 2)
  world.hold(holder, name, 'EX')
  const day = 86_400_000
  for (let call = 0; call < 3; call += 1) {
    const waiting = world.request(waiter, name, 'EX', { timeoutMs: day })
    world.settle()
    world.cancel(waiting)
    world.settle()
  }
  expect(world.node(2).engine.deadline()).toBeUndefined()
})

test.each([
  ['all of the resource', undefined],
  ['a part of it', { start: 0n, end: 9n }],
])(
  'a wait for a lock of one’s own with %s that is one of many is found after a while',
  (_what, range) => {
    const world = new World({ nodes: 2, limits: { selfWaitLookMax: 2 }, checksEachStep: true })
    const [session, other] = [world.session(1), world.session(2)]
    const name = nameIndexedBy(2, 2)
    const part = { alone: false, ...(range === undefined ? {} : { range }) }
    for (let lock = 1; lock <= 4; lock += 1) world.request(other, name, 'PR', part)
    world.settle()
    const own = world.request(session, name, 'PR', part)
    const wish = world.request(session, name, 'PW', { alone: false })
    world.settle()
    expect([own, wish].map(lastOutcome)).toEqual(['granted', undefined])
    world.pass(5_000)
    expect(lastOutcome(wish)).toBe('deadlock')
  },
)

test.each([63, 64, 65])(
  'the value stays valid when its master leaves beside %d writers',
  (count) => {
    const name = namesIndexed('test', [
      [[1, 2, 3], 1],
      [[2, 3], 3],
    ]).next().value
    const world = new World({ nodes: 3, checksEachStep: true })
    const first = world.hold(world.session(1), name, 'EX')
    world.convert(first, 'NL', { useValue: true, value: bytesOf('x') })
    const session = world.session(2)
    for (let start = 1n; start <= count; start += 1n) {
      world.request(session, name, 'PW', { range: { start, end: start } })
    }
    world.settle()
    world.changeViewSlowly({ leaving: [1] })
    const reader = world.hold(world.session(3), name, 'CR', { useValue: true })
    expect(reader.completions[0]?.value).toMatchObject({ bytes: bytesOf('x'), valid: true })
  },
)
