import { expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'
import { Program } from './program.ts'

test.each([
  [300, true],
  [1_500, false],
  [2_000, false],
])('%i ms into a partition, a new session gets a lease: %s', (afterMs, isGiven) => {
  const cluster = new MachineCluster().ready()
  cluster.cut('n3')
  cluster.run(afterMs)
  expect(cluster.machine('n3').membership.leaseRemaining(cluster.now)).toBeGreaterThan(0)
  const program = new Program(cluster, ['n3'])
  const { session } = program.at
  cluster.run(300)
  const leases = cluster.heard('n3', session).filter(({ authorityMs }) => authorityMs > 0)
  expect(leases.length > 0).toBe(isGiven)
})

test('behind slow links, where each lease is short, a session gets one after a renewal', () => {
  const cluster = new MachineCluster().ready()
  cluster.latencyMs = 650
  cluster.run(5_000)
  const program = new Program(cluster, ['n3'])
  const { session } = program.at
  cluster.run(1_000)
  const pongs = cluster.heard('n3', session).filter(({ kind }) => kind === 'pong')
  expect(pongs[0].authorityMs).toBe(0)
  expect(pongs.at(-1).authorityMs).toBeGreaterThan(0)
})
