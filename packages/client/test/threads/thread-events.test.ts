import { expect, test } from 'vitest'
import { createCluster } from '../../src/cluster/cluster.ts'
import { createFakeNode } from '../support/fake-node.ts'

test("a program that never blocks still reads its thread's news, so that they do not pile up", async () => {
  const node = createFakeNode()
  let reads = 0
  const readNews = (): [] => {
    reads += 1
    return []
  }
  // This clock stands still, so the lease never expires, and only a tick can make the client read.
  await using _cluster = await createCluster({
    openPort: async () => ({ ...(await node.openPort()), readNews }),
    clock: { now: () => 0, jumps: () => 0 },
    limits: { pingMsMax: 5 },
  })
  const before = reads
  await expect.poll(() => reads).toBeGreaterThan(before)
})
