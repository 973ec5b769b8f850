/** A node dies at some step of a move. Node 1 is the old master, node 2 the new one, and node 3 indexes the name. */
import { expect, test } from 'vitest'
import { allBut, type Link } from '../harness/cluster.ts'
import { moveNote, namesIndexed } from '../harness/directory-node.ts'
import { holdersIn } from '../harness/tables.ts'
import { lastOutcome, World } from '../harness/world.ts'

const name = namesIndexed('test', [
  [[1, 2, 3, 4], 3],
  [[1, 2, 4], 4],
]).next().value
const steps = ['before', 'installed', 'told', 'opened'] as const

function moveAndDie(world: World, dead: number, step: (typeof steps)[number]): void {
  const view = world.propose({ notes: [moveNote(name, 1, 2)] })
  for (const process of world.running) {
    if (step !== 'before' || process.id !== dead) world.cluster.install(process, view)
  }
  if (step !== 'installed') world.settle()
  if (step === 'opened') {
    world.activateAll(view)
    world.settle()
  }
  world.halt(dead, { mute: true })
  world.changeViewSlowly({ knowsLastActive: step === 'opened' })
}

test.each([1, 2, 3].flatMap((dead) => steps.map((step) => [dead, step] as const)))(
  'no lock is lost or granted twice when node %i dies at the step "%s"',
  (dead, step) => {
    const world = new World({ nodes: 4, checksEachStep: true })
    const first = world.hold(world.session(1), name, 'NL')
    const holder = world.hold(world.session(4), name, 'EX')
    world.unlock(first)
    const waiter = world.request(first.session, name, 'PR')
    world.settle()
    moveAndDie(world, dead, step)
    expect(holdersIn(world.running)).toBe('n4 EX')
    const later = world.request(dead === 1 ? world.session(2) : first.session, name, 'CR')
    world.settle()
    expect(lastOutcome(later)).toBeUndefined()
    world.unlock(holder)
    world.settle()
    expect([holder, later].map(lastOutcome)).toEqual(['unlocked', 'granted'])
    expect(lastOutcome(waiter)).toBe(dead === 1 ? undefined : 'granted')
    const masters = world.running.map(({ id }) => world.masterFor(world.session(id), name))
    expect(new Set(masters).size).toBe(1)
  },
)

test('a name without locks gets no second master when the report of its move comes a view late', () => {
  const world = new World({ nodes: 4, checksEachStep: true })
  world.unlock(world.hold(world.session(1), name, 'EX'))
  world.settle()
  const move = world.propose({ notes: [moveNote(name, 1, 2)] })
  world.installAll(move)
  world.activateAll(move)
  world.cluster.settle((from, to) => from.id !== 3 || to.id !== 2)
  // Node 4 indexes the name from now on, and only node 3 has heard of the move.
  world.changeView({ weights: { 3: 0 } })
  world.hold(world.session(2), name, 'EX')
  const second = world.request(world.session(1), name, 'EX')
  world.settle()
  expect(lastOutcome(second)).toBeUndefined()
})

const movingName = namesIndexed('test', [
  [[2, 3, 4], 2],
  [[3, 4], 4],
]).next().value

test('a name gets no second master when its only report comes a view late, for a call that is cancelled', () => {
  const world = new World({ nodes: 4, checksEachStep: true })
  world.hold(world.session(1), movingName, 'EX')
  const waiter = world.request(world.session(3), movingName, 'EX')
  world.settle()
  world.halt(1)
  const takeover = world.propose()
  world.installAll(takeover)
  world.activateAll(takeover)
  world.cancel(waiter)
  world.changeView({ weights: { 2: 0 } })
  expect(mastersOf(world, movingName)).toHaveLength(1)
})

test('a name gets no second master when its holder dies before the directory node has its report', () => {
  const world = new World({ nodes: 4, checksEachStep: true })
  world.hold(world.session(1), movingName, 'NL')
  world.hold(world.session(3), movingName, 'NL')
  world.halt(1)
  for (const weights of [{}, { 2: 0 }]) {
    const view = world.propose({ weights })
    world.installAll(view)
    world.activateAll(view)
  }
  world.cluster.settle((from, to) => from.id !== 3 || to.id !== 4)
  world.halt(3, { mute: true })
  world.changeView({ weights: { 2: 0 } })
  expect(mastersOf(world, movingName)).toHaveLength(1)
})

/** The nodes that have a copy, after nodes 2 and 4 have both asked for a lock. */
function mastersOf(world: World, resource: string): readonly unknown[] {
  for (const node of [2, 4]) world.request(world.session(node), resource, 'NL')
  world.settle()
  return world.running.filter(({ engine }) => engine.locks(10).length > 0).map(({ id }) => id)
}

test('an appointment outranks a report of the same view, also when so many views pass that all names close', () => {
  const world = new World({ nodes: 4, checksEachStep: true })
  const changeSlowly = (notes: readonly string[], ...slow: readonly Link[]): void => {
    const view = world.propose({ notes })
    world.installAll(view)
    world.activateAll(view)
    world.cluster.settle(allBut(...slow))
  }
  const first = world.hold(world.session(1), name, 'NL')
  changeSlowly([moveNote(name, 1, 2)], '1>3')
  world.unlock(first)
  world.cluster.settle(allBut('1>3'))
  // Node 2 retires the name, and node 4 becomes its master. The reports of node 1 are still in flight.
  world.cluster.now += 20_000
  world.cluster.goOn(world.node(2))
  world.cluster.settle(allBut('1>3'))
  const holder = world.request(world.session(4), name, 'EX')
  world.cluster.settle(allBut('1>3'))
  for (let count = 0; count < 17; count += 1) changeSlowly([], '1>3')
  world.settle()
  const second = world.request(world.session(1), name, 'EX')
  world.settle()
  expect([holder, second].map(lastOutcome)).toEqual(['granted', undefined])
})
