/** A persistent lock and its backup leave one orphan, and only when the program can use neither of them. */
import { describe, expect, test } from 'vitest'
import { allBut } from './harness/cluster.ts'
import { type Play, TICKET, ticketed } from './harness/tickets.ts'
import { lastOutcome, World } from './harness/world.ts'

/** Node `master` masters the resource, node 1 has the lock, and node 2 its backup. */
function backUp(master: number): Play {
  const world = new World({ nodes: 4, checksEachStep: true })
  const first = world.hold(world.session(master), 'a', 'NL')
  const main = ticketed(world, 1)
  const lock = world.hold(main, 'a', 'EX', { persistent: true })
  world.unlock(first)
  const second = world.session(2)
  world.continue(second, main, TICKET, [lock.number])
  world.settle()
  expect(second.inherited.size).toBe(1)
  return { world, main, lock, second }
}

/** Whether each listed lock is an orphan, and how two adoptions end. */
function look(world: World): unknown {
  const session = world.session(4)
  const orphans = world.ask(session).map(({ orphan = false }) => orphan)
  const adoptions = [world.adopt(session, 'a', 'EX'), world.adopt(session, 'a', 'EX')]
  world.settle()
  return { orphans, adoptions: adoptions.map(lastOutcome) }
}

const held = { orphans: [false], adoptions: ['not-found', 'not-found'] }
const oneOrphan = { orphans: [true], adoptions: ['granted', 'not-found'] }

function leaveInOrder(world: World, node: number): void {
  world.changeView({ leaving: [node] })
  world.changeView({ without: [node] })
  world.halt(node)
}

describe.each([1, 2, 3])('the master is on node %i', (master) => {
  test.each(['main', 'second'] as const)('the %s session ends first', (name) => {
    const play = backUp(master)
    const { world, main, second } = play
    world.close(play[name])
    world.settle()
    expect(look(world)).toEqual(held)
    world.close(name === 'main' ? second : main)
    world.settle()
    expect(look(world)).toEqual(oneOrphan)
  })

  test('the lock survives its node, and is still persistent', () => {
    const { world, main, second } = backUp(master)
    world.kill(1)
    world.continue(second, main, TICKET)
    expect(look(world)).toEqual(held)
    world.close(second)
    world.settle()
    expect(look(world)).toEqual(oneOrphan)
  })

  test('the program goes on after its first session has ended, and its unlock leaves nothing', () => {
    const { world, main, lock, second } = backUp(master)
    world.close(main)
    world.settle()
    world.continue(second, main, TICKET)
    expect(look(world)).toEqual(held)
    world.call(second, { kind: 'unlock', lock: lock.number })
    world.settle()
    expect(world.ask(second)).toEqual([])
  })

  test('the orphan can be adopted when the node of its backup has died', () => {
    const { world, main } = backUp(master)
    world.close(main)
    world.settle()
    world.kill(2)
    expect(look(world)).toEqual(oneOrphan)
  })

  test('the orphan stays when its node leaves in order before the backup has ended', () => {
    const { world, main, second } = backUp(master)
    world.close(main)
    leaveInOrder(world, 1)
    expect(look(world)).toEqual(held)
    world.close(second)
    world.settle()
    expect(look(world)).toEqual(oneOrphan)
  })
})

test('a backup in use finds the orphan of a node that has left, also at a new master', () => {
  const { world, main, second } = backUp(3)
  world.close(main)
  leaveInOrder(world, 1)
  world.continue(second, main, TICKET)
  world.cluster.settle(allBut('2>3'))
  world.changeView({ leaving: [3] })
  expect(look(world)).toEqual(held)
})
