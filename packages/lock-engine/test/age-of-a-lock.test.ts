/** A granted lock keeps its age when its master or its session changes. */
import { expect, test } from 'vitest'
import { entryOf, replace, replay, routed } from './harness/routes.ts'
import { World } from './harness/world.ts'

/** Node 3 masters the resource. A session of node 1 has held its lock for a minute. */
function heldForLong() {
  const world = new World({ nodes: 4 })
  world.hold(world.session(3), 'a', 'NL')
  world.cluster.pass(120_000)
  const session = routed(world, 1)
  const lock = world.hold(session, 'a', 'EX')
  world.cluster.pass(60_000)
  return { world, session, lock }
}

function minutesIn(world: World, mode = 'EX'): readonly number[] {
  const locks = world.ask(world.session(4)).filter(({ granted }) => granted === mode)
  return locks.map(({ forMs }) => Math.floor(forMs / 60_000))
}

test('a lock keeps its age when its master dies', () => {
  const { world } = heldForLong()
  world.kill(3)
  expect(minutesIn(world)).toEqual([1])
})

test('the age begins anew with a conversion, also for the next master', () => {
  const { world, lock } = heldForLong()
  world.convert(lock, 'PR')
  world.settle()
  world.kill(3)
  expect(minutesIn(world, 'PR')).toEqual([0])
})

test('a lock keeps its age on the next route', () => {
  const { world, session, lock } = heldForLong()
  replace(world, session)
  replay(world, routed(world, 2, 2), [entryOf(lock, { heldMs: 60_000 })])
  world.settle()
  world.kill(1)
  expect(minutesIn(world)).toEqual([1])
  world.kill(3)
  expect(minutesIn(world)).toEqual([1])
})

test('an orphan keeps its age in the next start of its node', () => {
  const world = new World({ nodes: 1 })
  world.cluster.pass(120_000)
  const session = world.session(1)
  world.hold(session, 'a', 'EX', { persistent: true })
  world.cluster.pass(60_000)
  world.hold(session, 'b', 'EX', { persistent: true })
  const { locks = [] } =
    session.process.engine.save([], { withOrphans: true }).get(session.number) ?? {}
  const next = new World({ nodes: 1 }).session(1)
  const { engine } = next.process
  for (const lock of locks) engine.restore(next.number, lock, 0)
  expect(new Set(engine.locks(2).map(({ since }) => since))).toEqual(new Set([-60_000, 0]))
})
