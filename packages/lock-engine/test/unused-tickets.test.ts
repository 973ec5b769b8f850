/** A ticket on a name that nobody uses has no master. It still blocks others, and operators still see it. */
import { expect, test } from 'vitest'
import { defaultLimits } from '../src/index.ts'
import { World } from './harness/world.ts'

const NODES = [1, 2, 3]

function withTicket(mode = 'EX', node = 1) {
  const world = new World({ nodes: 3, isRefereed: false })
  const giver = world.session(node)
  const lock = world.hold(giver, 'it', mode)
  const claim = world.node(node).engine.reserved.claimOf(giver.number, lock.number, 'test')
  for (const id of NODES) world.node(id).engine.reserved.add('r.1', claim, 0)
  world.unlock(lock)
  world.settle()
  const retire = () => world.pass(2 * defaultLimits.idleMs)
  const hasTables = () => NODES.some((id) => world.node(id).engine.rowCount > 0)
  return { world, retire, hasTables }
}

test('its name retires, and a request finds it again', () => {
  const { world, retire, hasTables } = withTicket()
  retire()
  expect(hasTables()).toBe(false)
  for (const id of NODES) {
    const rival = world.request(world.session(id), 'it', 'EX', { noQueue: true })
    world.settle()
    expect(rival.completions[0].outcome).toBe('denied')
  }
})

test('a shared one keeps its name, for the readers of the value', () => {
  const { retire, hasTables } = withTicket('PR')
  retire()
  expect(hasTables()).toBe(true)
})

test('each query lists it once, before and after its name has retired', () => {
  const { world, retire } = withTicket()
  const resource = { space: 'test', name: 'it' }
  const filters = [undefined, { resource }, { search: 'it' }]
  const listed = () => filters.map((filter) => world.ask(world.session(2), { filter }).length)
  expect(listed()).toEqual([1, 1, 1])
  retire()
  expect(listed()).toEqual([1, 1, 1])
  expect(NODES.map((id) => world.node(id).engine.countOrphans())).toEqual([1, 0, 0])
})

test.each(NODES)('it is listed after a view change has cut off the `retire` of node %i', (node) => {
  const { world } = withTicket('EX', node)
  const { engine } = world.node(node)
  engine.handle({ kind: 'tick' }, world.cluster.now + 2 * defaultLimits.idleMs)
  engine.drain()
  world.changeView()
  expect(world.ask(world.session(2))).toHaveLength(1)
})

test('a purge asks for its end once', () => {
  const { world, retire } = withTicket()
  retire()
  world.call(world.session(2), { kind: 'purge' })
  world.settle()
  expect(NODES.flatMap((id) => [...world.node(id).engine.reserved.unwanted])).toEqual(['r.1'])
})
