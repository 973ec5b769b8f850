/** What a leaving node does for the clients that hold a lock there, and for those that wait for it. */
import { expect, test } from 'vitest'
import { MachineCluster, named } from './cluster.ts'

const drainMs = 1_750

/** A client on n1 holds a lock, and one on n2 waits for it. */
function heldOnOne(): {
  readonly cluster: MachineCluster
  readonly holder: number
  readonly grantMs: () => number
} {
  const cluster = new MachineCluster().ready()
  const [holder, waiter] = [cluster.session('n1'), cluster.session('n2')]
  cluster.take('n1', holder, 1, 'job')
  const asked = cluster.request('n2', waiter, 1, 'job')
  cluster.run(100)
  const isGranted = (): boolean => cluster.isGranted('n2', waiter, asked)
  return { cluster, holder, grantMs: () => cluster.runUntil(isGranted) }
}

/** The client shows that it lives, as it does every 400 ms. */
function pingUntilClosed(cluster: MachineCluster, session: number): void {
  while (!cluster.kindsHeard('n1', session).includes('closed')) {
    cluster.ping('n1', session)
    cluster.run(10)
  }
}

test('the holder is told at once, and has its lock until the node ends the session', () => {
  const { cluster, holder, grantMs } = heldOnOne()
  cluster.give('n1', { kind: 'leave' })
  expect(cluster.heard('n1', holder).at(-1)).toEqual({ kind: 'leaving', forMs: drainMs })
  cluster.run(drainMs - 1_000)
  expect(cluster.kindsHeard('n1', holder)).not.toContain('closed')
  cluster.call('n1', holder, { kind: 'unlock', lock: 1 })
  expect(grantMs()).toBeLessThan(20)
})

test('the holder hears the answer to its last unlock before the node ends its session', () => {
  const cluster = new MachineCluster(['n1']).ready()
  const holder = cluster.session('n1')
  cluster.request('n1', holder, 1, 'job')
  cluster.give('n1', { kind: 'leave' })
  cluster.run(drainMs - 1_000)
  cluster.call('n1', holder, { kind: 'unlock', lock: 1 })
  cluster.run(50)
  expect(cluster.kindsHeard('n1', holder).slice(-3)).toEqual(['leaving', 'completion', 'closed'])
})

test('a holder that closes its connection when its session was ended makes room at once', () => {
  const { cluster, holder, grantMs } = heldOnOne()
  cluster.give('n1', { kind: 'leave' })
  pingUntilClosed(cluster, holder)
  cluster.give('n1', { kind: 'session-gone', session: holder, isDead: true })
  expect(grantMs()).toBeLessThan(20)
  cluster.untilStopped('n1', 1_000)
})

test('one that does not answer may still trust its lock: nobody else gets it before that is over', () => {
  const { cluster, holder, grantMs } = heldOnOne()
  cluster.give('n1', { kind: 'leave' })
  pingUntilClosed(cluster, holder)
  const pong = cluster.heard('n1', holder).findLast((event) => event.kind === 'pong')
  expect(grantMs()).toBeGreaterThan((pong?.authorityMs ?? 0) - 20)
})

test('a new lock is to be had from another node, but one below a held lock from this one', () => {
  const { cluster, holder } = heldOnOne()
  cluster.give('n1', { kind: 'leave' })
  const other = cluster.request('n1', holder, 2, 'other')
  const below = cluster.request('n1', holder, 3, { ...named('part'), parent: 1 })
  cluster.run(50)
  expect(cluster.completion('n1', holder, other)).toMatchObject({ code: 'leaving' })
  expect(cluster.completion('n1', holder, below)).toMatchObject({ outcome: 'granted' })
})

test('whoever comes while the node leaves is told so', () => {
  const { cluster } = heldOnOne()
  cluster.give('n1', { kind: 'leave' })
  cluster.run(1_000)
  const late = cluster.session('n1')
  expect(cluster.heard('n1', late).at(-1)).toEqual({ kind: 'leaving', forMs: drainMs - 1_000 })
})
