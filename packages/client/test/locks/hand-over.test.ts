import { expect, test } from 'vitest'
import { createCluster } from '../../src/cluster/cluster.ts'
import { handOver } from '../../src/index.ts'
import { createFakeNode } from '../support/fake-node.ts'
import { granted, turn } from '../support/setting.ts'

/** Runs a hand-over at a single node up to its unlock. `lasts`: the port fails over by itself, as with `mayBlockMs`. */
async function begin(lasts: boolean) {
  const node = createFakeNode()
  const cluster = await createCluster({
    openPort: async () => ({ ...(await node.openPort()), lasts }),
    clock: { now: () => node.now, jumps: () => 0 },
  })
  const ticket = handOver(await granted({ node, cluster })).catch(({ name }) => name)
  node.emit({ kind: 'report', call: (await node.next('query')).call, directory: [] })
  const { call, lock } = await node.next('unlock')
  const end = async (...frame) => {
    node.emit(...frame)
    await turn()
    await cluster.close()
    return await ticket
  }
  return { unlocked: { kind: 'completion', call, lock, outcome: 'unlocked' }, end }
}

test.each([false, true])(
  'an answer just before the stop gives a ticket (thread: %s)',
  async (lasts) => {
    const { unlocked, end } = await begin(lasts)
    expect(await end(unlocked, { kind: 'moving' })).not.toMatch(/Error$/)
  },
)

test('an unlock that a failover has completed gives none', async () => {
  const { unlocked, end } = await begin(true)
  expect(await end({ kind: 'moving', doubts: [] }, unlocked)).toBe('LockLostError')
})
