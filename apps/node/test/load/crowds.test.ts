// @module-tag extended
import { connect } from '@holdfast/client'
import { describe, expect, test } from 'vitest'
import { createNode } from '../../src/index.ts'
import { plague, quantile } from '../greedy/plague.ts'
import { folderOfTest } from '../support/folder.ts'
import { startNodeProcess } from '../support/node-process.ts'
import { isSweep } from '../support/sweep.ts'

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
    quickStart: true,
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

// These are bounds of speed, which need a quiet machine.
describe('a modest client beside greedy ones keeps its lock, and waits for little more than one turn', () => {
  test('60,000 requests and unlocks at once, over four connections', async () => {
    const greed = { what: 'pairs', connections: 4, calls: 15_000, locks: 0 } as const
    const { turns, waits, stillHeld } = await plague(greed, 10_000)
    expect(stillHeld).toBe(true)
    // Idle turns would only flatter the node.
    const busy = turns.filter((ms) => ms > 1)
    expect(quantile(busy, 0.9)).toBeLessThan(20)
    // The rest are pauses of the garbage collector, and code that runs for the first time.
    expect(turns.at(-1)).toBeLessThan(100)
    expect(waits.at(-1)).toBeLessThan(80)
  })

  // The driver cannot cut short what the lock engine does for one of these calls, so
  // the bounds are wider.
  test.each([
    ['requests that tell 2,000 holders', 'telling holders', 64, 2_000],
    ['queries that match nothing', 'queries', 600, 2_000],
    ['queries whose answers are not read', 'not reading', 100, 1_000],
  ] as const)('%s', async (_, what, calls, locks) => {
    const { turns, waits, stillHeld } = await plague({ what, connections: 2, calls, locks }, 1_500)
    expect(stillHeld).toBe(true)
    expect(turns.at(-1)).toBeLessThan(180)
    expect(waits.at(-1)).toBeLessThan(250)
  })
})
