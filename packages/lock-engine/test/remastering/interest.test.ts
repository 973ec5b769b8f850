/** A tree with more locks than may move is not counted to its end, every 8 s, for nothing. */
import { expect, test } from 'vitest'
import type { Tree } from '../../src/master/resource.ts'
import { Activity } from '../../src/remastering/activity.ts'
import { interestIn } from '../../src/remastering/interest.ts'
import type { ClusterView } from '../../src/services/services.ts'

test('what is looked at of a tree does not grow without bound', () => {
  let looked = 0
  const resource = {
    key: '\u0001s\u0001r',
    state: 'open',
    *copies() {
      for (let count = 0; count < 1_000_000; count += 1) {
        looked += 1
        yield { holder: 2 }
      }
    },
  }
  const tree = { ...resource, resources: [resource] } as unknown as Tree
  const cluster = { attributesOf: () => ({ mastering: 'directory' }) } as unknown as ClusterView
  const activity = new Activity()
  const members = [1, 2].map((id) => ({ id, joined: 1, eligible: true, weight: 1 }))
  activity.install({ epoch: 1, lastActive: 0, self: 1, members, notes: [] }, 0)
  for (let period = 0; period < 3; period += 1) {
    for (let count = 0; count < 200; count += 1) activity.count(resource.key, 2, period * 8_000)
    activity.propose((period + 1) * 8_000, (_root, locksMax) => interestIn(cluster, tree, locksMax))
  }
  // `locksMax` is 10,000.
  expect(looked).toBeLessThan(100_000)
})
