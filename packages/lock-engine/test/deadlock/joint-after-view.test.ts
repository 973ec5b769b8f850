import { expect, test, vi } from 'vitest'
import { TablesGraph } from '../../src/deadlock/tables-graph.ts'
import { lastOutcome, World } from '../harness/world.ts'

test('a cycle through a joint party that an older searcher has missed is found in the next view', () => {
  const older = vi
    .spyOn(TablesGraph.prototype, 'membersOf')
    .mockImplementation((party) => [{ party }])
  const world = new World({ nodes: 2 })
  const [first, branch, other] = [world.session(1), world.session(2), world.session(2)]
  const ask = (session, name) => {
    const lock = world.request(session, name, 'EX', { alone: false })
    world.settle()
    return lock
  }
  ask(first, 'x')
  ask(other, 'y')
  for (const { process, number: session } of [first, branch])
    world.cluster.give(process, { kind: 'session-joint', session, program: 'p' })
  const waiting = [ask(branch, 'y'), ask(other, 'x')]
  world.cluster.pass(10_000)
  expect(waiting.map(lastOutcome)).toEqual([undefined, undefined])
  older.mockRestore()
  world.changeView()
  world.cluster.pass(10_000)
  expect(waiting.map(lastOutcome)).toContain('deadlock')
})
