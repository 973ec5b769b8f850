import { expect, test } from 'vitest'
import { World } from '../harness/world.ts'

const resource = { space: 'test', name: 'hot' }

function crowded(count: number, limits = {}) {
  const world = new World({ limits })
  const sessions = [world.session(1), world.session(1)]
  const locks = Array.from({ length: count }, (_, at) =>
    world.request(sessions[at % 2], 'hot', 'EX', { alone: true }),
  )
  world.settle()
  return { world, session: sessions[0], locks }
}

test('`first` lists the head of a queue, and sums up the rest by session', () => {
  const { world, session } = crowded(1_004)
  const listed = world.ask(session, { filter: { resource, first: 3 } })
  expect(listed.map(({ position, alike }) => [position, alike])).toEqual([
    [undefined, undefined],
    ...[0, 1, 2].map((position) => [position, undefined]),
    [3, 499],
    [4, 499],
  ])
})

test('a turn reads only a part of a long queue, and misses no lock that is granted meanwhile', () => {
  const { world, session, locks } = crowded(1_000, { queryLookMax: 100 })
  const call = world.query(session, { filter: { resource, first: 0 } })
  let turns = 0
  for (; !session.answers.has(call); turns += 1) {
    if (turns === 1) for (const lock of locks.slice(0, 900)) world.unlock(lock)
    world.cluster.goOn(world.node(1))
  }
  expect(turns).toBeGreaterThan(2)
  const granted = session.answers.get(call).locks.filter(({ queue }) => queue === 'granted')
  expect(granted.map(({ lock }) => lock)).toContain(locks[900].number)
})
