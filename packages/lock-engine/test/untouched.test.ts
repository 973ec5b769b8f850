/** Node 1 is in the middle of a step for the view without node 3. These inputs may overtake that step, or may not. */
import { expect, test } from 'vitest'
import { createLockEngine } from '../src/index.ts'
import { flag } from '../src/model/flags.ts'
import { keyOf } from '../src/model/resource-key.ts'
import { namesIndexed } from './harness/directory-node.ts'

const viewOf = (epoch, ids) => ({
  epoch,
  lastActive: epoch - 1,
  self: 1,
  members: ids.map((id) => ({ id, joined: 1, eligible: true, weight: 1 })),
  notes: [],
})
/** Names whose directory node is this one before the change, and node 1 afterwards. */
const indexedBy = (node) =>
  namesIndexed('test', [
    [[1, 2, 3], node],
    [[1, 2], 1],
  ])
const finish = (rest) => {
  while (rest?.next(0).done === false);
}
const request = (lock, name) => ({
  kind: 'call',
  session: 1,
  call: {
    kind: 'request',
    call: lock,
    lock,
    resource: { space: 'test', name },
    mode: 'PR',
    noQueue: false,
    useValue: false,
    notify: false,
  },
})
const asking = (kind, lock, name, flags = 0) => {
  const key = keyOf({ space: 'test', name })
  return { kind, lock, key, flags, takenOver: 0, ask: 1, session: 1, sessionLock: lock, mode: 'PR' }
}
const from = (node, message, epoch = 2) => ({ kind: 'received', from: node, epoch, message })
const sent = (engine) => engine.drain().flatMap(({ message }) => message?.kind ?? [])

/** Node 1 masters `own` and `shared`. Node 3 has a lock on `shared`, and masters `lost`, on which node 1 has one. */
function setUp() {
  const engine = createLockEngine({ limits: { portion: 1 } })
  finish(engine.install(viewOf(1, [1, 2, 3]), 0))
  while (!engine.transfers().isOver);
  for (const step of ['resume', 'activate', 'open']) finish(engine[step](0))
  engine.handle({ kind: 'session-opened', session: 1, label: '' }, 0)
  const [own = '', shared = '', fresh = ''] = indexedBy(1)
  const [lost = '', closed = ''] = indexedBy(3)
  for (const [at, name] of [own, shared, lost].entries()) engine.handle(request(at + 1, name), 0)
  const lock = engine.drain().findLast(({ kind }) => kind === 'send')?.message.lock
  const granted = { kind: 'granted', lock, ask: 1, mode: 'PR', valid: true, sequence: 0 }
  engine.handle(from(3, { ...granted, takenOver: 0 }, 1), 0)
  engine.handle(from(3, asking('request', 1, shared), 1), 0)
  engine.drain()
  const rest = engine.install(viewOf(2, [1, 2]), 0)
  expect(rest).toBeDefined()
  return { engine, rest, own, shared, fresh, lost, closed }
}

test('a tree that stays takes calls and messages, and so does a new name', () => {
  const { engine, own, fresh } = setUp()
  expect(engine.overtake(from(2, asking('request', 1, own)), 0)).toBe(true)
  expect(engine.overtake(from(2, asking('lookup', 2, fresh)), 0)).toBe(true)
  expect(sent(engine)).toEqual(['granted', 'appointed'])
  expect(engine.overtake(request(4, own), 0)).toBe(true)
  expect(engine.drain()).toMatchObject([{ event: { lock: 4, outcome: 'granted' } }])
})

test.each(['lost', 'shared'])('the %s tree takes no call at any pause of the step', (which) => {
  const { engine, rest, [which]: name } = setUp()
  do expect(engine.overtake(request(4, name), 0)).toBe(false)
  while (rest?.next(0).done === false)
})

test('a request waits behind its route, and later messages about its tree wait behind the request', () => {
  const { engine, own } = setUp()
  expect(engine.overtake(from(2, asking('request', 1, own, flag.routed)), 0)).toBe(false)
  expect(engine.overtake(from(2, asking('request', 2, own)), 0)).toBe(false)
})

test('a request for an unknown name waits, because a transfer may bring its tree', () => {
  const { engine, closed } = setUp()
  expect(engine.overtake(from(2, asking('request', 1, closed)), 0)).toBe(false)
})

test('a lookup that has waited finds the lone lock that its name has got meanwhile', () => {
  const { engine, rest, closed } = setUp()
  const [, , other = ''] = indexedBy(3)
  for (const [at, name] of [other, closed].entries())
    expect(engine.overtake(from(2, asking('lookup', at + 1, name)), 0)).toBe(true)
  finish(rest)
  while (!engine.transfers().isOver);
  for (const step of ['resume', 'activate']) finish(engine[step](0))
  const opening = engine.open(0)
  while (!sent(engine).includes('appointed')) expect(opening?.next(0).done).toBe(false)
  expect(engine.overtake(request(4, closed), 0)).toBe(true)
  finish(opening)
  expect(sent(engine)).toEqual(['granted'])
})
