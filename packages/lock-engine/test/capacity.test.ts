import { expect, test } from 'vitest'
import { CompactTable } from '../src/compact/compact-table.ts'
import { Capacity } from '../src/services/capacity.ts'
import { World } from './harness/world.ts'

function masteredAt({ process }: ReturnType<World['session']>): number {
  const counting = process.engine.census()
  for (;;) {
    const step = counting.next()
    if (step.done === true) return step.value.mastered
  }
}

test('while memory is short, some locks have to go before others come', () => {
  const room = new Capacity(1_000)
  expect(room.error(999)).toBeUndefined()
  expect(room.error(1_000)).toBe(
    'this node has 1000 locks already: unlock some, or use another node',
  )
  room.onMemory(true, 200)
  expect(room.error(200)).toBe(
    "the memory of this node is short, and it has 200 locks beside the cluster's tickets and markers: unlock some, or use another node",
  )
  expect([190, 189].map((locks) => room.error(locks) === undefined)).toEqual([false, true])
  room.onMemory(true, 190)
  expect(room.error(189)).toBeDefined()
  room.onMemory(false, 189)
  expect(room.error(999)).toBeUndefined()
})

test('a node without locks takes none while something else fills its memory', () => {
  const room = new Capacity(1_000)
  room.onMemory(true, 0)
  expect(room.error(0)).toBeDefined()
})

test.each([
  ['compact locks', {}, 160],
  ['locks with an owner', { owner: 'billing' }, 10],
])('a node forgets the names of %s at once when they are too many', (_, options, kept) => {
  const world = new World({ limits: { locksMax: 160 } })
  const session = world.session(1)
  const use = (name: number): number => {
    world.unlock(world.hold(session, `order-${name}`, 'EX', options))
    world.settle()
    return masteredAt(session)
  }
  for (let name = 1; name < kept; name += 1) use(name)
  world.pass(1_000)
  expect(use(kept)).toBe(kept)
  use(kept + 1)
  world.pass(1_000)
  expect(use(kept)).toBeLessThanOrEqual(kept)
})

test.each([
  [10, 10],
  [100, 101],
])(
  'while memory is short, a node with %i held names knows %i a second after the end of one more',
  (held, known) => {
    const world = new World()
    const session = world.session(1)
    for (let name = 0; name < held; name += 1) world.hold(session, `order-${name}`, 'EX')
    world.unlock(world.hold(session, 'once', 'EX'))
    session.process.engine.onMemory(true)
    world.pass(1_000)
    expect(masteredAt(session)).toBe(known)
  },
)

test('a master keeps no counts of a name that it has given up', () => {
  const world = new World({ nodes: 2 })
  const [here, there] = [world.session(1), world.session(2)]
  const locks = [world.hold(here, 'once', 'PR'), world.hold(there, 'once', 'PR')]
  for (const lock of locks) world.unlock(lock)
  world.settle()
  for (let second = 0; second < 30; second += 1) world.pass(1_000)
  expect(here.process.engine.deadline()).toBeUndefined()
})

test('a master whose memory is short refuses further locks of other nodes, until some have gone', () => {
  const world = new World({ nodes: 2, limits: { locksMax: 64 } })
  const [here, there] = [world.session(1), world.session(2)]
  world.hold(here, 'a', 'PR')
  const checkMemory = (): void => here.process.engine.onMemory(true)
  checkMemory()
  const spare = world.hold(there, 'a', 'PR')
  checkMemory()
  const refused = world.request(there, 'a', 'PR')
  world.settle()
  expect(refused.completions).toMatchObject([{ outcome: 'refused', code: 'quota' }])
  world.unlock(spare)
  world.hold(there, 'a', 'PR')
})

test('the table of compact locks forgets the shared records of lockspaces that were used once', () => {
  const table = new CompactTable()
  const share = (space: string) => table.share({ space, era: 1, takenOver: 0, entryAt: 1 })
  const first = share('first')
  share('second')
  expect(share('first')).toBe(first)
  for (let space = 0; space < 5_000; space += 1) share(`${space}`)
  expect(share('first')).not.toBe(first)
})
