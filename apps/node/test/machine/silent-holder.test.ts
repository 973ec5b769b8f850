/** A client whose host vanishes: nobody tells the node, and no ping comes any more. */
import { TIMING_DEFAULT, waitMs } from '@holdfast/membership'
import { expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'

/** Gives how long its owner may rely on the locks of the session, at the most. */
function ping(cluster: MachineCluster, session: number): number {
  cluster.ping('n1', session)
  const pong = cluster.heard('n1', session).findLast((event) => event.kind === 'pong')
  return pong?.authorityMs ?? 0
}

test('its lock is free when the client cannot trust it any more, long before the lease is over', () => {
  const cluster = new MachineCluster().ready()
  const [vanishing, waiting] = [cluster.session('n1'), cluster.session('n1')]
  cluster.request('n1', vanishing, 1, 'job')
  const asked = cluster.request('n1', waiting, 1, 'job')
  const trustedMs = ping(cluster, vanishing)
  const tookMs = cluster.runUntil(() => {
    ping(cluster, waiting)
    return cluster.completion('n1', waiting, asked) !== undefined
  })
  // The client subtracts its share of the drift, and may have the slowest clock.
  const latestMs = waitMs(TIMING_DEFAULT, (trustedMs * 0.99) / 1.01)
  expect(tookMs).toBeGreaterThanOrEqual(latestMs)
  expect(tookMs).toBeLessThan(latestMs + 20)
})

test('a lock that is granted to it later goes on to the next at once', () => {
  const cluster = new MachineCluster().ready()
  const holder = cluster.session('n1')
  const [vanishing, waiting] = [cluster.session('n1'), cluster.session('n1')]
  cluster.request('n1', holder, 1, 'job')
  ping(cluster, vanishing)
  cluster.request('n1', vanishing, 1, 'job')
  const asked = cluster.request('n1', waiting, 1, 'job')
  for (let times = 0; times < 40; times += 1) {
    cluster.run(100)
    for (const session of [holder, waiting]) ping(cluster, session)
  }
  cluster.call('n1', holder, { kind: 'unlock', lock: 1 })
  expect(cluster.completion('n1', waiting, asked)).toMatchObject({ outcome: 'granted' })
})

test('a client that holds nothing keeps its session', () => {
  const cluster = new MachineCluster().ready()
  const idle = cluster.session('n1')
  ping(cluster, idle)
  cluster.run(8_000)
  expect(cluster.kindsHeard('n1', idle)).not.toContain('closed')
  cluster.run(3_000)
  expect(cluster.heard('n1', idle).at(-1)).toMatchObject({ reason: 'session-expired' })
})

test('the `outliveMs` of a client of 0.5.0 does not cap its lease', () => {
  const cluster = new MachineCluster().ready()
  const session = cluster.session('n1')
  cluster.call('n1', session, { kind: 'ticket', ticket: 'a-ticket', outliveMs: 500 })
  const pong = cluster.answer('n1', session, cluster.ping('n1', session))
  expect(pong.authorityMs).toBeGreaterThan(1_500)
})
