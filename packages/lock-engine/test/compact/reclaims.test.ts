/** The rules of batched reclaims that the swarm seldom or never reaches. */
import { expect, test } from 'vitest'
import { nameIndexedBy } from '../harness/directory-node.ts'
import { entryOf, replace, replay, routed } from '../harness/routes.ts'
import { outcomes, World } from '../harness/world.ts'

const name = nameIndexedBy(3, 3)
const resource = { space: 'test', name }

/** The program has a compact lock at node 1. */
function start(mode = 'EX', options = {}) {
  const steps: string[] = []
  const world = new World({ nodes: 3, onRoute: ({ step }) => steps.push(step), ...options })
  const first = routed(world, 1)
  return { world, steps, first, entry: entryOf(world.hold(first, name, mode), { resource }) }
}

function loseMaster(world: World) {
  world.halt(1, { mute: true })
  const view = world.propose()
  world.installAll(view)
  world.pass(1)
  return view
}

test.each([
  ['a stronger mode', 'program', { mode: 'EX', token: 1n }],
  ['another number', 'program', { lock: 7 }],
  ['the lock of another session', 'other', {}],
  ['a free name', 'program', { resource: { space: 'test', name: 'free' } }],
])('a claim of %s fails', (_, id, more) => {
  const { world, steps, first, entry } = start('PR')
  replace(world, first)
  replay(world, routed(world, 2, 2, id), [{ ...entry, ...more }])
  world.pass(1)
  expect(steps).toEqual(['forgotten', 'failed'])
})

test('of two claims of EX on the name of a dead master, one fails', () => {
  const { world, steps, entry } = start()
  loseMaster(world)
  replay(world, routed(world, 2, 2), [entry])
  world.pass(1)
  replay(world, routed(world, 3, 2, 'other'), [entry])
  world.pass(1)
  expect(steps).toEqual(['reclaimed', 'failed'])
})

test('a rebuilt lock keeps its token, and its name has lost the value', () => {
  const { world, entry } = start()
  const view = loseMaster(world)
  const next = routed(world, 2, 2)
  replay(world, next, [entry])
  world.pass(1)
  world.activateAll(view)
  expect(world.node(2).engine.describe()).toContain(' compact: ')
  expect(world.ask(next)).toMatchObject([{ token: entry.token }])
  const reader = world.hold(world.session(3), name, 'NL', { useValue: true })
  expect(reader.completions[0].value.valid).toBe(false)
})

test('a rebuilt name grants nothing before the view is active, even after its unlock', () => {
  const { world, entry } = start('PR')
  const view = loseMaster(world)
  const [lock] = replay(world, routed(world, 2, 2), [entry])
  world.pass(1)
  world.unlock(lock)
  const writer = world.request(world.session(2), name, 'EX')
  world.pass(1)
  expect(outcomes(writer)).toEqual([])
  world.activateAll(view)
  expect(outcomes(writer)).toEqual(['granted EX'])
})

test('a batch is repeated in a new view, and waits there for the entry of its living master', () => {
  const { world, steps, first, entry } = start()
  replace(world, first)
  replay(world, routed(world, 2, 2), [entry])
  // The batch dies with the directory node. Node 2 gets all entries.
  world.halt(3, { mute: true })
  world.installAll(world.propose({ weights: { 1: 0 } }))
  world.cluster.goOn(world.node(2))
  expect(steps).toEqual(['forgotten'])
  world.pass(1)
  expect(steps).toEqual(['forgotten', 'reclaimed'])
})
