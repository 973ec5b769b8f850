// @module-tag slow
/** A node with very many names tells other nodes of them as fast as they read, however many there are. */
import { LINK_LIMITS } from '@holdfast/transport/link'
import { expect, test } from 'vitest'
import type { NodeInput } from '../../src/machine/index.ts'
import { MachineCluster } from './cluster.ts'

const NAMES = 45_000

class WatchedCluster extends MachineCluster {
  /** The most messages that ever waited in the links of n1. */
  mostWaiting = 0

  override give(name: string, input: NodeInput): void {
    super.give(name, input)
    const waiting = this.machine('n1').linkPending
    this.mostWaiting = Math.max(this.mostWaiting, waiting)
  }
}

test('when a node joins, messages about a third of all names do not pile up', () => {
  const cluster = new WatchedCluster()
  const hasRecovered = (members: number): boolean => {
    const view = cluster.machine('n1').view
    const isWhole = cluster.at('n1', 'recovered', view?.epoch ?? 0) !== undefined
    return isWhole && view?.members.length === members
  }
  cluster.runUntil(() => hasRecovered(3))
  cluster.crash('n3')
  cluster.runUntil(() => hasRecovered(2))
  const session = cluster.session('n1')
  for (let lock = 1; lock <= NAMES; lock += 1) {
    cluster.request('n1', session, lock, `name-${lock}`)
    if (lock % 500 === 0) cluster.run(5)
  }
  cluster.run(1_000)
  expect(cluster.machine('n1').linkPending).toBe(0)

  cluster.mostWaiting = 0
  cluster.start('n3')
  // A joining node gets its share of the names in a later view.
  cluster.runUntil(() => hasRecovered(3))
  cluster.run(1_000)
  expect(hasRecovered(3)).toBe(true)
  expect(cluster.mostWaiting).toBeGreaterThan(LINK_LIMITS.windowMax)
  // The joining node does not read at first. Meanwhile it is told of few more names.
  expect(cluster.mostWaiting).toBeLessThan(1.5 * LINK_LIMITS.windowMax)
})
