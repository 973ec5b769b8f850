/** A program connects while its node cannot grant yet. */
import { expect, test } from 'vitest'
import { SeveralNodes } from './several-nodes.ts'

test('enqueue has an outcome when the only session ended before its node could grant', async () => {
  const nodes = new SeveralNodes(['n1'])
  nodes.withoutAuthority.add('n1')
  await using cluster = await nodes.connect({ portsMax: 1 })
  nodes.open[0]?.client.onClose('the node is gone')
  const { completion } = cluster.lockspace('s').enqueue({ name: 'a', mode: 'EX' })
  expect(await completion).toMatchObject({ outcome: 'lost' })
})
