import { createMemoryNetwork } from '@holdfast/transport/memory'
import { afterEach, expect, test } from 'vitest'
import { createNode, type Node, type NodeOptions } from '../src/index.ts'

const running: Node[] = []

afterEach(async () => {
  await Promise.all(running.splice(0).map((node) => node.close()))
})

type Start = (name: string, options?: Partial<NodeOptions>) => Promise<Node>

/** Starts nodes of one cluster; its first voters are `n1`, `n2` and `n3`. */
function cluster(): Start {
  const network = createMemoryNetwork()
  const addresses = ['n1', 'n2', 'n3'].map((node, at) => ({ node, address: `memory:${at + 1}` }))
  return async (name, options = {}) => {
    const node = await createNode({
      name,
      peers: addresses.filter((peer) => peer.node !== name),
      timing: 'fast',
      quickStart: true,
      transport: (identity) => network.transport(identity),
      ...options,
    })
    running.push(node)
    return node
  }
}

async function expectService(node: Node): Promise<void> {
  await using session = await node.connect()
  await session.lockspace('a').request('b', (lock) => expect(lock.held).toBe(true))
}

test('a dead node is replaced under a new name, and the next death stops nobody', async () => {
  const start = cluster()
  const [n1, n2, n3] = [await start('n1'), await start('n2'), await start('n3')]
  await expectService(n1)
  await n3.close()
  const n4 = await start('n4', { join: true })
  await expect
    .poll(async () => (await n1.status()).members)
    .toContainEqual(expect.objectContaining({ node: 'n4', votes: 1 }))
  await n2.close()
  await expectService(n1)
  await expectService(n4)
})

test('a witness keeps one of two nodes going when the other dies', async () => {
  const start = cluster()
  const [n1, n2] = [await start('n1'), await start('n2')]
  await start('n3', { witness: true })
  await expectService(n2)
  await n1.close()
  await expectService(n2)
})

test.each([
  ['keeps its vote', {}, ['n3'], 3],
  // Of the two votes that are left, one would only make the total even.
  ['for good takes its vote along', { permanent: true }, [], 1],
])('a node that leaves %s', async (_, options, missed, total) => {
  const start = cluster()
  const [n1, , n3] = [await start('n1'), await start('n2'), await start('n3')]
  await expectService(n3)
  await expect.poll(async () => (await n1.status()).members.length).toBe(3)
  await n3.leave(options)
  await expect.poll(async () => (await n1.status()).members.length).toBe(2)
  const { missing, votes } = await n1.status()
  expect(missing?.map(({ node }) => node)).toEqual(missed)
  expect(votes?.total).toBe(total)
})
