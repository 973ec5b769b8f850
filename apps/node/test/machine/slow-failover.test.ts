/** A stopping node waits for its programs as long as its time limit allows, but only if that can help. */
import { expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'
import { Program } from './program.ts'

const LEAVE = { kind: 'leave', withinMs: 20_000 } as const

/** The holder on n1 reaches no other node. */
function held(cluster = new MachineCluster()) {
  const holder = new Program(cluster.ready(), ['n1'])
  holder.take(1, 'job')
  holder.nodes = ['stale']
  return { cluster, holder }
}

test.each([0, 15_000])('a program that finds a node after %i ms keeps its lock', (afterMs) => {
  const { cluster, holder } = held()
  const waiter = new Program(cluster, ['n3'])
  const asked = waiter.request(1, 'job')
  cluster.give('n1', LEAVE)
  for (let ms = 0; ms < afterMs; ms += 100) {
    cluster.run(100)
    expect(holder.trustedUntil - cluster.now).toBeGreaterThan(1_500)
  }
  expect(waiter.take(2, 'other')).toMatchObject({ outcome: 'granted' })
  holder.nodes = ['n2']
  cluster.untilStopped('n1', afterMs === 0 ? 500 : 2_500)
  cluster.run(5_000)
  expect([holder.moves, holder.isEnded, waiter.answer(asked)]).toEqual([1, false, undefined])
})

test('a program that finds none loses its lease before its lock is passed on, within the limit', () => {
  const { cluster, holder } = held()
  const waiter = new Program(cluster, ['n3'])
  const asked = waiter.request(1, 'job')
  cluster.give('n1', LEAVE)
  const tookMs = cluster.runUntil(() => waiter.answer(asked) !== undefined)
  expect(tookMs).toBeGreaterThan(18_000)
  expect(cluster.now).toBeGreaterThanOrEqual(holder.trustedUntil)
  expect(tookMs + cluster.untilStopped('n1')).toBeLessThan(19_000)
})

test('the wait ends when the other nodes stop, but the node outlasts the last lease', () => {
  const { cluster, holder } = held()
  cluster.give('n1', LEAVE)
  cluster.run(8_000)
  for (const node of ['n2', 'n3']) cluster.give(node, LEAVE)
  cluster.untilStopped('n1', 3_500)
  expect(cluster.now).toBeGreaterThanOrEqual(holder.trustedUntil)
})

test.each([[['n1']], [['n1', 'n2', 'n3']]])('the whole cluster %j stops no later', (names) => {
  const stopMs = (withinMs: number): number => {
    const { cluster } = held(new MachineCluster(names))
    for (const node of names) cluster.give(node, { ...LEAVE, withinMs })
    return cluster.untilStopped('n1')
  }
  expect(stopMs(20_000)).toBe(stopMs(0))
})

test.each([
  ['unlocks', (holder) => holder.call({ kind: 'unlock', lock: 1 })],
  ['fails over at once', (holder) => Object.assign(holder, { nodes: ['n2'] })],
  ['hangs', (holder) => Object.assign(holder, { isFrozen: true })],
])('the node of a program that %s stops no later', (_, act) => {
  const stopMs = (withinMs: number): number => {
    const { cluster, holder } = held()
    act(holder)
    cluster.give('n1', { ...LEAVE, withinMs })
    return cluster.untilStopped('n1')
  }
  expect(stopMs(20_000)).toBe(stopMs(0))
})

test('an explicit drain period stays', () => {
  const cluster = new MachineCluster()
  cluster.start('n1', { limits: { drainMs: 100 } })
  held(cluster)
  cluster.give('n1', LEAVE)
  expect(cluster.untilStopped('n1')).toBeLessThan(3_500)
})
