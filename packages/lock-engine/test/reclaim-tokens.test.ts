/** A reclaim may take over a name that a living master has served and given up in the same view. Its tokens must go on rising. */
import { expect, test } from 'vitest'
import { directoryNode } from '../src/model/rendezvous.ts'
import { keyOf } from '../src/model/resource-key.ts'
import { entryOf, replace, replay, routed } from './harness/routes.ts'
import { World } from './harness/world.ts'

const directoryOf = (name: string, ...ids: number[]) =>
  directoryNode(
    keyOf({ space: 'test', name }),
    ids.map((id) => ({ id, weight: 1 })),
  )
/** Its entry moves from node 4 to node 3, where it is closed until the view is active. */
const name = Array.from({ length: 100 }, (_, at) => `name-${at}`).find(
  (one) => directoryOf(one, 1, 2, 3, 4) === 4 && directoryOf(one, 1, 2, 3) === 3,
)

test.each([
  ['has heard of that', () => true],
  ['has not heard of that yet', (from, to) => from.id !== 1 || to.id !== 3],
])('a name was given up, and its directory node %s', (_, isDelivered) => {
  const world = new World({ nodes: 4 })
  const { cluster } = world
  const first = routed(world, 1)
  world.unlock(world.hold(first, name, 'NL'))
  world.halt(4, { mute: true })
  const view = world.propose()
  world.installAll(view)
  world.settle()
  const held = world.hold(first, name, 'EX')
  world.unlock(held)
  cluster.now += 20_000
  cluster.goOn(world.node(1))
  cluster.settle(isDelivered)

  // The client has not heard the answer to its unlock.
  replace(world, first)
  const entry = entryOf(held, { resource: { space: 'test', name }, lock: 1 })
  const next = routed(world, 2, 2)
  replay(world, next, [entry], ([lock]) => void world.unlock(lock))
  cluster.settle(isDelivered)
  const later = world.request(next, name, 'EX')
  cluster.settle(isDelivered)
  world.activateAll(view)
  cluster.settle(isDelivered)
  expect(later.completions[0]?.token).toBeGreaterThan(held.completions[0].token)
})
