import { expect, test } from 'vitest'
import { nameIndexedBy } from '../harness/directory-node.ts'
import { World } from '../harness/world.ts'

const name = nameIndexedBy(1, 3)
const resource = { space: 'test', name }
const range = (start, end) => ({ start: BigInt(start), end: BigInt(end) })

function start() {
  const world = new World({ nodes: 3 })
  const [a, b, c] = [1, 2, 3].map((node) => world.session(node))
  const inTheWayOf = (request) =>
    world.ask(c, { filter: { resource, inTheWayOf: request } }).map(({ label }) => label)
  return { world, a, b, c, inTheWayOf }
}

test('only holders that conflict by mode, range and owner are in the way', () => {
  const { world, a, b, inTheWayOf } = start()
  world.hold(a, name, 'CR', { label: 'whole', owner: 'w' })
  world.hold(a, name, 'PR', { label: 'reader', range: range(0, 9) })
  world.hold(b, name, 'PW', { label: 'writer', range: range(10, 19), owner: 'tx' })
  expect(inTheWayOf({ mode: 'EX' })).toEqual(['whole', 'reader', 'writer'])
  expect(inTheWayOf({ mode: 'EX', owner: 'w', range: range(9, 9) })).toEqual(['reader'])
  expect(inTheWayOf({ mode: 'PR' })).toEqual(['writer'])
  expect(inTheWayOf({ mode: 'PW', owner: 'tx' })).toEqual(['reader'])
  expect(inTheWayOf({ mode: 'PW', range: range(20, 30) })).toEqual([])
})

test('a queued call is in the way of a request that keeps the order', () => {
  const { world, a, b, inTheWayOf } = start()
  world.hold(a, name, 'EX', { label: 'holder', range: range(0, 100) })
  world.request(b, name, 'EX', { label: 'waiter', range: range(40, 60) })
  world.settle()
  expect(inTheWayOf({ mode: 'EX', range: range(500, 600) })).toEqual(['waiter'])
  expect(inTheWayOf({ mode: 'EX', range: range(500, 600), anyOrder: true })).toEqual([])
  expect(inTheWayOf({ mode: 'EX', range: range(50, 50) })).toEqual(['holder', 'waiter'])
})

test('a compact lock is in the way of a mode that conflicts with it', () => {
  const { world, a, inTheWayOf } = start()
  world.hold(a, name, 'PR')
  expect(inTheWayOf({ mode: 'EX' })).toHaveLength(1)
  expect(inTheWayOf({ mode: 'PR' })).toHaveLength(0)
})

test('the answer has 16 locks at most, and the own ones hide no other', () => {
  const { world, a, b, inTheWayOf } = start()
  for (let at = 0; at < 40; at += 1) world.hold(a, name, 'EX', { range: range(at, at), owner: 'a' })
  world.hold(b, name, 'EX', { range: range(50, 50), label: 'last' })
  expect(inTheWayOf({ mode: 'EX' })).toHaveLength(16)
  expect(inTheWayOf({ mode: 'EX', owner: 'a' })).toEqual(['last'])
})

test('a label stays with its lock through a conversion and a takeover', () => {
  const { world, a, b, inTheWayOf } = start()
  world.hold(a, name, 'NL')
  const held = world.hold(b, name, 'PR', { label: 'nightly report' })
  world.convert(held, 'EX')
  world.settle()
  world.kill(1)
  expect(inTheWayOf({ mode: 'PR' })).toEqual(['nightly report'])
})

test.each([
  [3, []],
  [4, [4]],
])('a query at node 3 for a resource of node %i asks %j', (master, expected) => {
  const asked = []
  const onSend = (_, to, message) => message.kind === 'query-ask' && asked.push(to.id)
  const world = new World({ nodes: 5, onSend })
  const name = nameIndexedBy(4, 5)
  world.hold(world.session(master), name, 'EX', { range: range(0, 9) })
  const filter = { resource: { space: 'test', name } }
  expect(world.ask(world.session(3), { filter })).toHaveLength(1)
  expect(asked).toEqual(expected)
})
