// @module-tag slow
/** However many requests of one program end at once, no link breaks, and the others are served meanwhile. */
import { LINK_LIMITS } from '@holdfast/transport/link'
import { expect, test } from 'vitest'
import type { NodeInput } from '../../src/machine/index.ts'
import { MachineCluster } from './cluster.ts'

class WatchedCluster extends MachineCluster {
  /** The most messages that waited in the links of one node, and the most that one input has added. */
  mostPending = 0
  mostPerInput = 0

  override give(name: string, input: NodeInput): void {
    const before = this.machine(name).linkPending
    super.give(name, input)
    const after = this.machine(name).linkPending
    this.mostPending = Math.max(this.mostPending, after)
    this.mostPerInput = Math.max(this.mostPerInput, after - before)
  }
}

/** A session of n1 holds a name that n1 masters, and one of n2 waits for it many times. */
function crowd(count: number, mode: 'PR' | 'EX') {
  const cluster = new WatchedCluster(undefined, { n2: 0, n3: 0 })
  for (const name of ['n1', 'n2', 'n3'])
    cluster.start(name, { limits: { sessionLeaseMs: 600_000 } })
  cluster.ready()
  const [holder, waiter] = [cluster.session('n1'), cluster.session('n2')]
  cluster.take('n1', holder, 1, 'job')
  for (let lock = 1; lock <= count; lock += 1) {
    cluster.request('n2', waiter, lock, { mode, notify: true, noDeadlockWait: true })
    if (lock % 1_000 === 0) cluster.run(3)
  }
  cluster.run(100)
  const unlock = () => cluster.call('n1', holder, { kind: 'unlock', lock: 1 })
  return { cluster, waiter, unlock }
}

test('the requests of a dead program are not granted one after the other', () => {
  const { cluster, waiter, unlock } = crowd(5_000, 'EX')
  cluster.give('n2', { kind: 'session-gone', session: waiter, isDead: true })
  cluster.run(3)
  unlock()
  cluster.runUntil(() => cluster.machine('n2').engine.lockCount === 0)
  const next = cluster.session('n3')
  cluster.take('n3', next, 1, 'job')
  const [{ token }] = cluster.machine('n3').engine.held()
  expect(token % 2n ** 20n).toBeLessThan(5n)
})

test('the calls of others do not wait for the end of a long clean-up', () => {
  const { cluster, waiter } = crowd(60_000, 'EX')
  cluster.latencyMs = 5
  cluster.give('n2', { kind: 'session-gone', session: waiter, isDead: true })
  cluster.run(20)
  cluster.take('n2', cluster.session('n2'), 1, 'other')
  expect(cluster.machine('n2').engine.lockCount).toBeGreaterThan(30_000)
  cluster.runUntil(() => cluster.machine('n2').engine.lockCount === 1)
  expect(cluster.mostPending).toBeLessThan(16 * LINK_LIMITS.windowMax)
})

test('a quarter of a million grants for a node that is slow to read evict nobody', {
  tags: 'extended',
}, () => {
  const count = LINK_LIMITS.outboxMax + 10_000
  const { cluster, waiter, unlock } = crowd(count, 'PR')
  const { epoch } = cluster.machine('n1').view
  const other = cluster.session('n3')
  cluster.stalled.add('n1>n2')
  unlock()
  // Each message to the master lets it grant another chunk, however full the link is.
  for (let lock = 1; lock <= 300; lock += 1) cluster.request('n3', other, lock, `other-${lock}`)
  cluster.run(200)
  expect(cluster.mostPending).toBeGreaterThanOrEqual(LINK_LIMITS.outboxMax)
  cluster.stalled.clear()
  cluster.runUntil(() => cluster.machine('n1').linkPending === 0)
  expect(cluster.machine('n2').engine.countsOf(waiter)).toEqual({ held: count, waiting: 0 })
  expect(cluster.machine('n1').view.epoch).toBe(epoch)
  expect(cluster.mostPerInput).toBeLessThan(5_000)
})
