/** A request is held up between two nodes, while its session fails over, repeats it, and ends. */
import { expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'
import { Program } from './program.ts'

/** n3 is the master of all these locks, and the directory node of some. */
const LOCKS = [1, 2, 3, 4, 5, 6, 7, 8]

/** The program requests at n2, whose link to n3 stalls, and then fails over to n1. */
function failOver(terms: object) {
  const cluster = new MachineCluster().ready()
  const program = new Program(cluster, ['n2', 'n1'])
  const atMaster = new Program(cluster, ['n3'])
  cluster.run(100)
  for (const lock of LOCKS) atMaster.take(lock, `name ${lock}`, { mode: 'NL' })
  cluster.stalled.add('n2>n3')
  const calls = LOCKS.map((lock) => program.request(lock, `name ${lock}`, terms))
  const isAnswered = (): boolean => calls.every((call) => program.answer(call) !== undefined)
  cluster.run(50)
  expect(isAnswered()).toBe(false)
  program.cut()
  return { cluster, program, isAnswered }
}

test('a late persistent request leaves no orphan of a lock that the program has unlocked', () => {
  const { cluster, program, isAnswered } = failOver({ persistent: true })
  cluster.later(800, () => cluster.stalled.clear())
  cluster.runUntil(isAnswered)
  for (const lock of LOCKS) program.await(program.call({ kind: 'unlock', lock }))
  program.close()
  cluster.run(3_000)
  const locks = ['n1', 'n2', 'n3'].flatMap((node) => cluster.machine(node).engine.locks(100))
  expect(locks.map(({ granted }) => granted)).toEqual(LOCKS.map(() => 'NL'))
})

test('a failover with plain requests does not wait for the links of its last node', () => {
  const { cluster, isAnswered } = failOver({})
  expect(cluster.runUntil(isAnswered)).toBeLessThan(200)
})
