/** The caller stops a node at the time limit of its shutdown, and the others would take that for a crash. */
import { expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'

/** How long n3 takes to leave over slow links. */
function leaveMs(withinMs: number, hasLock = false): number {
  const cluster = new MachineCluster().ready()
  if (hasLock) cluster.take('n3', cluster.session('n3'), 1, 'journal')
  cluster.latencyMs = 200
  cluster.give('n3', { kind: 'leave', withinMs })
  return cluster.untilStopped('n3')
}

test('a node without sessions does not finish its handover beyond the limit', () => {
  expect(leaveMs(100)).toBeLessThan(leaveMs(0))
})

test('a node stays beyond it while a program relies on its lease', () => {
  expect(leaveMs(100, true)).toBe(leaveMs(0, true))
})
