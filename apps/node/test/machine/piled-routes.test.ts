// @module-tag slow
/** Each failed attempt of a move leaves a route. Those routes must go soon when the attempts end. */
import { expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'
import { Program } from './program.ts'

/** The nodes are 25 ms apart, and each connection of the program breaks in its replay. */
function troubled() {
  const cluster = new MachineCluster().ready()
  const program = new Program(cluster, ['n1', 'n2'])
  program.take(1, 'job')
  cluster.take('n3', cluster.session('n3'), 1, 'of n3')
  cluster.latencyMs = 25
  program.breaksAt = ({ kind }) => kind === 'reclaim'
  return { cluster, program }
}

test('a session that finishes its move after 50 s keeps its locks', () => {
  const { cluster, program } = troubled()
  program.cut()
  cluster.run(50_000)
  program.breaksAt = () => false
  cluster.run(1_000)
  expect(program.moves).toBe(1)
  cluster.run(20_000)
  expect(program.events.findLast(({ kind }) => kind === 'closed')).toBeUndefined()
})

test('the names of a dead node are back soon after the ban', () => {
  const { cluster, program } = troubled()
  const asker = new Program(cluster, ['n1'])
  cluster.crash('n3')
  cluster.run(1_500)
  program.cut()
  const asked = asker.request(1, 'of n3')
  expect(cluster.runUntil(() => asker.answer(asked) !== undefined, 120_000)).toBeLessThan(67_000)
})
