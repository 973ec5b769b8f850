/** An open lockspace is no lock of a session. */
import { expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'

/** How long n1 takes to leave, with a session that has no lock. */
function leaveMs(opensSpace: boolean): number {
  const cluster = new MachineCluster().ready()
  const session = cluster.session('n1')
  if (opensSpace) cluster.call('n1', session, { kind: 'open-space', space: 's' })
  cluster.run(100)
  cluster.give('n1', { kind: 'leave' })
  return cluster.untilStopped('n1', 120_000)
}

test('a session that has a lockspace open and no lock does not hold the node up', () => {
  expect(leaveMs(false)).toBeLessThan(3_000)
  expect(leaveMs(true)).toBeLessThan(3_000)
})
