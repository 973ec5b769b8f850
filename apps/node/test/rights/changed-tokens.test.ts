// @module-tag extended
/** An operator changes both tokens, with the restarts that the page on operating names. */
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { expect, test } from 'vitest'
import { createNode, type Node, type NodeOptions } from '../../src/index.ts'
import { deadEnd } from '../support/dead-end.ts'
import { folderOfTest } from '../support/folder.ts'

const [oldPeer, newPeer] = ['the-old-token-of-nodes', 'the-new-token-of-nodes']
const [oldClient, newClient] = ['the-old-token-of-clients', 'the-new-token-of-clients']
const both = { clientToken: newClient, spareClientToken: oldClient }

test.concurrent('a lock stays held while the tokens change, and the old token then opens nothing', {
  tags: 'slow',
}, async (context) => {
  const root = await folderOfTest(context)
  const nodes = new Map<string, Node>()
  context.onTestFinished(async () => {
    await Promise.all([...nodes.values()].map((node) => node.close()))
  })
  async function restartInTurn(tokens: Partial<NodeOptions>): Promise<void> {
    for (const name of ['n1', 'n2', 'n3']) {
      const before = nodes.get(name)
      await before?.leave()
      await before?.close()
      const others = [...nodes].filter(([other]) => other !== name)
      const peers = others.map(([node, { address }]) => ({ node, address }))
      const listen = { port: before === undefined ? 0 : Number(new URL(before.address).port) }
      const joining = { peers, join: peers.length > 0, quickStart: true }
      const node = await createNode({
        name,
        listen,
        dataDir: join(root, name),
        ...joining,
        ...tokens,
      })
      nodes.set(name, node)
      await using own = await node.connect()
      await own.lockspace('s').request('ready', () => undefined)
    }
  }
  const addresses = (): string[] => [...nodes.values()].map(({ address }) => address)

  await restartInTurn({ peerToken: oldPeer, clientToken: oldClient })
  await using early = await connect(addresses(), { token: oldClient })
  const first = await early.lockspace('s').acquire('first')
  await restartInTurn({ peerToken: oldPeer, sparePeerToken: newPeer, ...both })
  await using late = await connect(addresses(), { token: newClient })
  const second = await late.lockspace('s').acquire('second')
  await restartInTurn({ peerToken: newPeer, sparePeerToken: oldPeer, ...both })
  await first.unlock()
  await restartInTurn({ peerToken: newPeer, clientToken: newClient })
  await second.unlock()
  await expect(connect(addresses(), { token: oldClient, patienceMs: 0 })).rejects.toThrow(/token/)
})

test.concurrent.for([0, 9_000])(
  'a call that times out while a node refuses the token says so (mayBlockMs %i)',
  async (mayBlockMs, { expect }) => {
    const first = await createNode({ name: 'n1', listen: { port: 0 }, clientToken: oldClient })
    // The client keeps on dialing, because the second address may come up.
    const addresses = [first.address, deadEnd]
    const patienceMs = Number.POSITIVE_INFINITY
    await using cluster = await connect(addresses, { token: oldClient, patienceMs, mayBlockMs })
    await first.close()
    const listen = { port: Number(new URL(first.address).port) }
    await using _ = await createNode({ name: 'n1', listen, clientToken: newClient })
    const ask = () => cluster.lockspace('s').acquire('x', { timeoutMs: 50 }).catch(String)
    await expect.poll(ask).toMatch(/^LockTimeoutError.*is the token right/)
  },
)

test('no token of clients is a token of nodes', async () => {
  const options = { name: 'n1', peerToken: oldPeer, spareClientToken: oldPeer }
  await expect(createNode(options)).rejects.toThrow('spareClientToken must differ from peerToken')
})
