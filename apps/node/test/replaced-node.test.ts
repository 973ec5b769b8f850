import { expect, test } from 'vitest'
import type { Node } from '../src/index.ts'
import { nodesOfTest } from './memory-nodes.ts'

async function expectService(node: Node): Promise<void> {
  await using session = await node.connect()
  await session.lockspace('a').request('b', (lock) => expect(lock.held).toBe(true))
}

test('a dead node is replaced under a new name, and the next death stops nobody', async () => {
  const nodes = nodesOfTest()
  const [n1, n2, n3] = [await nodes.start('n1'), await nodes.start('n2'), await nodes.start('n3')]
  await expectService(n1)
  await n3.close()
  const n4 = await nodes.start('n4', { join: true })
  await expect
    .poll(async () => (await n1.status()).members)
    .toContainEqual(expect.objectContaining({ node: 'n4', votes: 1 }))
  await n2.close()
  await expectService(n1)
  await expectService(n4)
})

test('a witness keeps one of two nodes going when the other dies', async () => {
  const nodes = nodesOfTest()
  const [n1, n2] = [await nodes.start('n1'), await nodes.start('n2')]
  await nodes.start('n3', { witness: true })
  await expectService(n2)
  await n1.close()
  await expectService(n2)
})

test.each([
  ['keeps its vote', {}, ['n3'], 3],
  // Of the two votes that are left, one would only make the total even.
  ['for good takes its vote along', { permanent: true }, [], 1],
])('a node that leaves %s', async (_, options, missed, total) => {
  const nodes = nodesOfTest()
  const [n1, , n3] = [await nodes.start('n1'), await nodes.start('n2'), await nodes.start('n3')]
  await expectService(n3)
  await expect.poll(async () => (await n1.status()).members.length).toBe(3)
  await n3.leave(options)
  await expect.poll(async () => (await n1.status()).members.length).toBe(2)
  const { missing, votes } = await n1.status()
  expect(missing?.map(({ node }) => node)).toEqual(missed)
  expect(votes?.total).toBe(total)
})
