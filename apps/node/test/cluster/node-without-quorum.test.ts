/** Clients of a node that cannot grant, because it waits for its cluster. */
import { type Cluster, connect, LockTimeoutError, OrphanNotFoundError } from '@holdfast/client'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createNode, type Node } from '../../src/index.ts'
import { deadEnd } from '../support/dead-end.ts'

const clientToken = 'a-token-for-clients'
const peerToken = 'a-token-for-nodes'
let able: Node
let alone: Node

beforeAll(async () => {
  able = await createNode({ name: 'n1', listen: { port: 0 }, clientToken })
  alone = await createNode({
    name: 'n9',
    listen: { port: 0 },
    clientToken,
    peerToken,
    quickStart: true,
    join: true,
    peers: [{ node: 'n1', address: deadEnd }],
  })
})
afterAll(async () => {
  await able.close()
  await alone.close()
})

function open(addresses: readonly string[]): Promise<Cluster> {
  return connect(addresses, { token: clientToken })
}

test('a client goes on to the next address, whatever the order', async () => {
  for (const addresses of [
    [alone.address, able.address],
    [able.address, alone.address],
  ]) {
    await using client = await open(addresses)
    expect([client.node, client.canGrant]).toEqual(['n1', true])
    await using lock = await client.lockspace('test').acquire('x')
    expect(lock.held).toBe(true)
  }
})

test('when no node can grant, calls wait and the client can say why', async () => {
  await using client = await open([alone.address])
  expect([client.node, client.canGrant]).toEqual(['n9', false])
  expect(await client.status()).toMatchObject({ node: 'n9', state: 'joining' })
  const signal = AbortSignal.timeout(100)
  await expect(client.lockspace('test').acquire('x', { signal })).rejects.toThrow('timeout')
})

test('a client that waits takes the first node that can grant', async () => {
  // Somebody else has the second address until then.
  const port = new URL(able.address).port
  await able.close()
  await using client = await open([alone.address, `ws://127.0.0.1:${port}`])
  expect(client.canGrant).toBe(false)
  const lock = client.lockspace('test').acquire('x')
  able = await createNode({
    name: 'n1',
    listen: { port: Number(port) },
    clientToken,
    quickStart: true,
  })
  expect((await lock).held).toBe(true)
  expect(client.node).toBe('n1')
})

test('the wait for an orphan ends with its own limit, too', async () => {
  await using client = await open([alone.address])
  const space = client.lockspace('test')
  const signal = AbortSignal.timeout(50)
  await expect(space.acquireOrphan('x', { signal })).rejects.toThrow('timeout')
  await expect(space.acquireOrphan('x', { timeoutMs: 50 })).rejects.toThrow(LockTimeoutError)
  await using other = await open([able.address])
  const inTime = other.lockspace('test').acquireOrphan('x', { timeoutMs: 60_000 })
  await expect(inTime).rejects.toThrow(OrphanNotFoundError)
})
