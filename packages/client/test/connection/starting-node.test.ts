/** A program connects while its node cannot grant yet. */

import { expect, test } from 'vitest'
import { createCluster } from '../../src/cluster/cluster.ts'
import { createFakeNode } from '../support/fake-node.ts'
import { SeveralNodes } from '../support/several-nodes.ts'

test('enqueue has an outcome when the only session ended before its node could grant', async () => {
  const nodes = new SeveralNodes(['n1'])
  nodes.withoutAuthority.add('n1')
  nodes.version = 1
  await using cluster = await nodes.connect({ portsMax: 1 })
  nodes.open[0]?.client.onClose('the node is gone')
  const { completion } = cluster.lockspace('s').enqueue({ name: 'a', mode: 'EX' })
  expect(await completion).toMatchObject({ outcome: 'lost' })
})

test('a client waits for a slow node when `openMs` is longer than any timer', async () => {
  const node = createFakeNode()
  await using cluster = await createCluster({
    async openPort() {
      const port = await node.openPort()
      return { ...port, receive: (client) => void setTimeout(() => port.receive(client), 20) }
    },
    limits: { openMs: Number.POSITIVE_INFINITY },
  })
  expect([cluster.canGrant, node.sessions]).toEqual([true, 1])
})
