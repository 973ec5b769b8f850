/** A session goes on at another node. The swarm plays the races; these tests show each rule alone. */
import { expect, test } from 'vitest'
import { entryOf, replace, replay, routed } from './harness/routes.ts'
import { bytesOf, outcomes, textOf, World } from './harness/world.ts'
import { leave, open } from './spaces/calls.ts'

/** Node 3 masters the name `a`. The program's first route is at node 1. */
function start() {
  const steps: string[] = []
  const world = new World({ nodes: 4, onRoute: ({ step }) => steps.push(step) })
  world.hold(world.session(3), 'a', 'NL')
  return { world, steps, first: routed(world, 1) }
}

function rival(world: World, terms = {}) {
  const lock = world.request(world.session(4), 'a', 'EX', terms)
  world.settle()
  return lock
}

test('the sweep of the old route spares a lock that was reclaimed, and frees the others', () => {
  const { world, steps, first } = start()
  const [kept] = [world.hold(first, 'a', 'EX'), world.hold(first, 'b', 'EX')]
  const [onA, onB] = [rival(world), world.request(world.session(4), 'b', 'EX')]
  replace(world, first)
  const [lock] = replay(world, routed(world, 2, 2), [entryOf(kept)])
  world.settle()
  expect([steps, outcomes(onB)]).toEqual([['forgotten', 'reclaimed'], []])
  world.close(first)
  world.settle()
  expect([outcomes(onA), outcomes(onB)]).toEqual([[], ['granted EX']])
  world.unlock(lock)
  world.settle()
  expect(outcomes(onA)).toEqual(['granted EX'])
})

test.each([
  ['the node of the route', [1]],
  ['that node and the master', [1, 3]],
])('a lock, its token and its value survive %s', (_, dead) => {
  const { world, steps, first } = start()
  const held = world.hold(first, 'a', 'EX', { useValue: true })
  const value = { bytes: bytesOf('kept'), sequence: 1, valid: true }
  world.convert(held, 'PW', { useValue: true, value: value.bytes })
  world.settle()
  for (const node of dead) world.halt(node, { mute: true })
  const view = world.propose()
  world.installAll(view)
  const next = routed(world, 2, 2)
  next.calls = 2
  const [lock] = replay(world, next, [entryOf(held, { mode: 'PW', call: 2, value })])
  world.settle()
  world.activateAll(view)
  const waiter = rival(world, { useValue: true })
  expect([steps, outcomes(waiter)]).toEqual([['reclaimed'], []])
  expect(world.ask(next).find(({ granted }) => granted === 'PW')?.token).toBe(
    held.completions[0]?.token,
  )
  world.unlock(lock)
  world.settle()
  const { value: read, token = 0n } = waiter.completions[0]
  expect([textOf(read?.bytes), read?.valid]).toEqual(['kept', true])
  expect(token).toBeGreaterThan(held.completions[0].token)
})

test('a request keeps its place over the death of its node', () => {
  const { world, first } = start()
  const holder = rival(world)
  world.request(first, 'a', 'EX')
  world.settle()
  const later = rival(world)
  world.halt(1, { mute: true })
  const view = world.propose()
  world.installAll(view)
  world.unlock(holder)
  const next = routed(world, 2, 2)
  replay(world, next, [], () => void world.request(next, 'a', 'EX'))
  world.settle()
  world.activateAll(view)
  world.settle()
  expect([outcomes(next.locks.get(1)), outcomes(later)]).toEqual([['granted EX'], []])
})

test('a moved request keeps its place when the master dies before it has repeated the grant', () => {
  const { world, first } = start()
  const isUnderWay = (from: number, to: number, kind: string) =>
    world.cluster.underWay(from, to).find((message) => message.kind === kind)
  const holder = rival(world)
  world.request(first, 'a', 'EX')
  while (!isUnderWay(3, 1, 'queued') && world.cluster.deliverOne());
  const { order: place } = isUnderWay(3, 1, 'queued')
  world.settle()
  const later = rival(world)
  replace(world, first)
  world.unlock(holder)
  world.settle()
  const next = routed(world, 2, 2)
  replay(world, next, [], () => {
    world.request(next, 'a', 'EX')
    return [{ call: 1, lock: 1, place, waitedMs: 0 }]
  })
  while (!isUnderWay(2, 3, 'request') && world.cluster.deliverOne());
  expect(outcomes(next.locks.get(1))).toEqual([])
  world.halt(3, { mute: true })
  world.changeView()
  world.settle()
  expect([outcomes(next.locks.get(1)), outcomes(later)]).toEqual([['granted EX'], []])
})

test.each([1, 2])(
  'the deadlock search rereads a request that node %i left in a closed tree',
  (at) => {
    const world = new World({ nodes: 4 })
    world.hold(world.session(3), 'a', 'NL')
    const first = routed(world, at)
    const [ahead, ofSession] = [world.hold(world.session(2), 'a', 'EX'), { alone: false }]
    const held = world.request(first, 'a', 'EX', ofSession)
    world.request(first, 'a', 'EX', ofSession)
    world.settle()
    world.unlock(ahead)
    world.settle()
    const remove = (node: number) => {
      world.halt(node, { mute: true })
      const view = world.propose()
      world.installAll(view)
      world.settle()
      return view
    }
    remove(3)
    const view = remove(at)
    world.pass(5_000)
    const next = routed(world, 4, 2)
    replay(
      world,
      next,
      [entryOf(held, ofSession)],
      () => void world.request(next, 'a', 'EX', ofSession),
    )
    world.settle()
    world.activateAll(view)
    world.pass(5_000)
    expect(outcomes(next.locks.get(2))).toEqual(['deadlock'])
  },
)

test('the deadlock search finds a cycle through a request that has moved while its tree was closed', () => {
  const { world, first } = start()
  const [other, ofSession] = [world.session(2), { alone: false }]
  world.hold(other, 'a', 'EX', ofSession)
  const held = world.hold(first, 'b', 'EX', ofSession)
  world.request(first, 'a', 'EX', ofSession)
  const waiter = world.request(other, 'b', 'EX', ofSession)
  world.settle()
  world.halt(3, { mute: true })
  const view = world.propose()
  world.installAll(view)
  world.settle()
  replace(world, first)
  const next = routed(world, 4, 2)
  const entry = entryOf(held, { resource: { space: 'test', name: 'b' }, alone: false })
  replay(world, next, [entry], () => void world.request(next, 'a', 'EX', ofSession))
  world.pass(5_000)
  world.activateAll(view)
  world.pass(5_000)
  expect([...outcomes(waiter), ...outcomes(next.locks.get(2))]).toEqual(['deadlock'])
})

test('a conversion whose answer was lost is answered again, and its notice comes behind that', () => {
  const { world, first } = start()
  const held = world.hold(first, 'a', 'NL', { notify: true })
  world.convert(held, 'EX')
  world.settle()
  rival(world)
  replace(world, first)
  const next = routed(world, 2, 2)
  next.calls = 1
  replay(world, next, [entryOf(held, { notify: true })], ([lock]) => void world.convert(lock, 'EX'))
  world.settle()
  expect(next.events).toMatchObject([
    { outcome: 'granted', token: held.completions[1].token },
    { kind: 'blocking', mode: 'EX' },
  ])
})

test('a repeated request keeps its outcome although the lockspace is no longer mastered by hash', () => {
  const { world, first } = start()
  const opener = world.session(1)
  open(world, opener, { attributes: { mastering: 'hash' } })
  world.settle()
  world.hold(first, 'b', 'EX', { masterHere: true })
  leave(world, opener)
  world.settle()
  replace(world, first)
  const next = routed(world, 2, 2)
  replay(world, next, [], () => void world.request(next, 'b', 'EX', { masterHere: true }))
  world.settle()
  expect(outcomes(next.locks.get(1))).toEqual(['granted EX'])
})

test('a repeated conversion keeps its outcome although the lockspace now has smaller values', () => {
  const { world, first, steps } = start()
  const held = world.hold(first, 'a', 'EX')
  const write = { useValue: true, value: bytesOf('too long by now') }
  world.convert(held, 'NL', write)
  world.settle()
  open(world, world.session(2), { attributes: { valueBytes: 8 } })
  world.settle()
  replace(world, first)
  const next = routed(world, 2, 2)
  next.calls = 1
  const [lock] = replay(
    world,
    next,
    [entryOf(held)],
    ([one]) => void world.convert(one, 'NL', write),
  )
  world.settle()
  expect([steps, outcomes(lock)]).toEqual([['forgotten', 'reclaimed'], ['granted NL']])
})

test.each([
  ['a lock that it never had', { lock: 7 }],
  ['a stronger mode', { mode: 'EX' }],
  ['another name', { resource: { space: 'test', name: 'b' } }],
])('a client that claims %s takes nothing', (_, lie) => {
  const { world, steps, first } = start()
  const held = world.hold(first, 'a', 'NL')
  replace(world, first)
  replay(world, routed(world, 2, 2), [entryOf(held, { mode: 'PR', ...lie })])
  world.settle()
  expect([steps, outcomes(rival(world))]).toEqual([['forgotten', 'failed'], ['granted EX']])
})

test.each([
  ['a second conversion', (world, lock) => [world.convert(lock, 'EX'), world.convert(lock, 'NL')]],
  [
    'a write behind a conversion',
    (world, lock) => [world.convert(lock, 'EX'), world.unlock(lock, { value: bytesOf('new') })],
  ],
  [
    'an unlock behind a request below',
    (world, parent) => [world.request(parent.session, 'c', 'EX', { parent }), world.unlock(parent)],
  ],
])('a move fails when it repeats %s', (_, repeat) => {
  const { world, steps, first } = start()
  const held = world.hold(first, 'a', 'PR')
  replace(world, first)
  const next = routed(world, 2, 2)
  replay(world, next, [entryOf(held)], ([lock]) => void repeat(world, lock))
  expect([steps, next.events]).toEqual([['forgotten', 'failed'], []])
})

test('a move fails when it repeats the unlock of a subtree that has got a new lock since', () => {
  const { world, steps, first } = start()
  const parent = world.hold(first, 'a', 'PR')
  world.unlock(parent, { subtree: 'below' })
  const child = world.hold(first, 'c', 'EX', { parent })
  replace(world, first)
  const next = routed(world, 2, 2)
  const entries = [
    entryOf(parent),
    entryOf(child, { resource: { space: 'test', name: 'c' }, parent: 1 }),
  ]
  replay(world, next, entries, ([lock]) => void world.unlock(lock, { subtree: 'below' }))
  expect([steps, next.events]).toEqual([['forgotten', 'failed'], []])
})

test.each([
  ['its own cancel', (world, lock) => world.cancel(lock)],
  ['a rival', (world) => world.request(world.session(1), 'free', 'EX', { alone: true })],
])('a move ends when a repeated request is granted at once, and then meets %s', (_, meet) => {
  const steps: string[] = []
  const world = new World({ nodes: 1, onRoute: ({ step }) => steps.push(step) })
  const next = routed(world, 1, 2)
  replay(world, next, [], () => {
    const lock = world.request(next, 'free', 'EX', { alone: true })
    expect(outcomes(lock)).toEqual(['granted EX'])
    meet(world, lock)
    return []
  })
  world.settle()
  expect(steps).toEqual(['reclaimed'])
})
