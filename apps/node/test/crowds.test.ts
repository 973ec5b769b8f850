import { connect } from '@holdfast/client'
import { expect, test } from 'vitest'
import { createNode } from '../src/index.ts'
import { folderOfTest } from './folder.ts'
import { startNodeProcess } from './node-process.ts'
import { isSweep } from './sweep.ts'

const clientToken = 'a-token-for-the-clients'
const peerToken = 'a-token-for-the-nodes'

test('clients cannot take the open files that a node needs for its record and for other nodes', async () => {
  const dataDir = await folderOfTest()
  await using first = await startNodeProcess({
    node: { name: 'n1', listen: { port: 0 }, clientToken, peerToken, dataDir, quickStart: true },
    filesMax: 128,
  })
  await using client = await connect(first.address, { token: clientToken })
  const lock = await client.lockspace('a').acquire('b')
  const crowd = await Promise.allSettled(
    Array.from({ length: 150 }, () =>
      connect(first.address, { token: clientToken, patienceMs: 1_000 }),
    ),
  )
  const clients = crowd.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))
  expect(clients.length).toBeLessThanOrEqual(55)

  // A node that joins changes the view, and the first node has to write the new view to its disk.
  await using second = await createNode({
    name: 'n2',
    join: true,
    listen: { port: 0 },
    peers: [{ node: 'n1', address: first.address }],
    peerToken,
  })
  await expect
    .poll(async () => (await second.status()).members.map(({ node }) => node))
    .toEqual(['n1', 'n2'])
  expect([first.lastWords(), lock.held]).toEqual(['', true])
  await Promise.all(clients.map((one) => one.close()))
})

test('hundreds of clients of one address that come at once are all let in', async () => {
  const length = isSweep ? 1_000 : 300
  await using node = await createNode({ name: 'n1', listen: { port: 0 }, clientToken })
  const visit = async (): Promise<string | undefined> => {
    await using cluster = await connect(node.address, { token: clientToken, patienceMs: 120_000 })
    return cluster.node
  }
  expect(await Promise.all(Array.from({ length }, visit))).toEqual(new Array(length).fill('n1'))
})
