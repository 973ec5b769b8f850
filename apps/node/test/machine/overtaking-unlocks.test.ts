/** Unlocks that overlap other calls end as they would without a move, and delay no other name. */
import { expect, test } from 'vitest'
import { MachineCluster, named } from './cluster.ts'
import { Program } from './program.ts'

const value = Uint8Array.of(7)

test.each([
  [{}, 'unlocked'],
  [{ value }, 'refused'],
  [{ invalidate: true }, 'refused'],
])(
  'an unlock with %o right behind a request for PR is %s, also when its answer is lost',
  (terms, outcome) => {
    const cluster = new MachineCluster().ready()
    const program = new Program(cluster, ['n1', 'n2'])
    const rival = new Program(cluster, ['n3'])
    rival.take(1, 'job', { mode: 'NL' })
    program.take(1, 'other')
    program.isFrozen = true
    program.request(2, 'job', { mode: 'PR' })
    const unlock = program.call({ kind: 'unlock', lock: 2, ...terms })
    cluster.run(20)
    const isFreed = rival.take(2, 'job', { noQueue: true })?.outcome === 'granted'
    if (isFreed) cluster.nodes.get('n1').events.get(program.at.session).pop()
    program.isFrozen = false
    cluster.run(20)
    program.cut()
    expect([program.await(unlock)?.outcome, isFreed]).toEqual([outcome, outcome === 'unlocked'])
  },
)

test('a value that was not written is reported so after a move, too', () => {
  const cluster = new MachineCluster().ready()
  const program = new Program(cluster, ['n1', 'n2'])
  program.take(1, 'job')
  program.take(2, 'child', { parent: 1 })
  program.breaksAt = (call) => call.kind === 'unlock' && call.lock === 2 && program.at.node === 'n1'
  program.call({ kind: 'unlock', lock: 1, subtree: 'below' })
  const writing = program.call({ kind: 'unlock', lock: 2, value })
  expect(program.await(writing)?.outcome).toBe('refused')
})

test('a forced unlock that only joins another one is refused when it has a value', () => {
  const cluster = new MachineCluster().ready()
  const program = new Program(cluster, ['n1', 'n2'])
  program.take(1, 'job')
  program.call({ kind: 'unlock', lock: 1 })
  const writing = program.call({ kind: 'unlock', lock: 1, force: true, value })
  expect(program.await(writing)?.outcome).toBe('refused')
})

test('leaving one lockspace does not make unlocks wait for the recovery of a name in another', () => {
  const cluster = new MachineCluster().ready()
  cluster.take('n3', cluster.session('n3'), 1, {
    ...named('of n3'),
    mode: 'NL',
  })
  const program = new Program(cluster, ['n1', 'n2'])
  program.take(1, 'of n3', { mode: 'PR' })
  program.take(2, 'job')
  cluster.crash('n3')
  const flags = { noQueue: false, queueFair: false, useValue: false }
  program.call({ kind: 'convert', lock: 1, mode: 'EX', ...flags })
  program.call({ kind: 'unlock', lock: 1 })
  program.call({ kind: 'leave-space', space: 'other' })
  const unlock = program.call({ kind: 'unlock', lock: 2 })
  expect(cluster.runUntil(() => program.answer(unlock) !== undefined)).toBeLessThan(100)
})
