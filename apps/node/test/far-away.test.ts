/** Nodes and a client with long ways between them, which a proxy in front of each node makes. */
import {
  type AddressInfo,
  createServer,
  type Server,
  type Socket,
  connect as tcpConnect,
} from 'node:net'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import getPort from 'get-port'
import { expect, test } from 'vitest'
import { createNode, type Node } from '../src/index.ts'
import { folderOfTest } from './folder.ts'

const ROUND_TRIP_MS = 500
const clientToken = 'a-token-for-clients'
const peerToken = 'a-token-for-nodes'
const names = ['n1', 'n2', 'n3']

/** Passes on what it gets after half of a round trip. */
function passOn(from: Socket, to: Socket): void {
  from.on('data', (bytes) => setTimeout(() => to.write(bytes), ROUND_TRIP_MS / 2))
  from.on('close', () => setTimeout(() => to.destroy(), ROUND_TRIP_MS / 2))
  from.on('error', () => from.destroy())
  from.resume()
}

/** A proxy of a port. It lets a connection begin after one round trip, as TCP does. */
async function startProxy(port: number): Promise<Server> {
  const proxy = createServer((near) => {
    near.pause()
    near.on('error', () => near.destroy())
    setTimeout(() => {
      const far = tcpConnect(port, '127.0.0.1')
      passOn(near, far)
      passOn(far, near)
    }, ROUND_TRIP_MS)
  })
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve))
  return proxy
}

const portOf = (server: Server): number => (server.address() as AddressInfo).port

test('with timing `wan`, nodes gather and take one back over round trips of half a second', async () => {
  const dataDir = await folderOfTest()
  const places = await Promise.all(
    names.map(async (name) => {
      const port = await getPort()
      const proxy = await startProxy(port)
      return { name, port, proxy, address: `ws://127.0.0.1:${portOf(proxy)}` }
    }),
  )
  const start = ({ name, port, address }: (typeof places)[number]): Promise<Node> =>
    createNode({
      name,
      timing: 'wan',
      listen: { port },
      advertise: address,
      peers: places
        .filter((other) => other.name !== name)
        .map((other) => ({ node: other.name, address: other.address })),
      dataDir: join(dataDir, name),
      peerToken,
      quickStart: true,
      clientToken,
    })
  const gathered = async (node: Node): Promise<void> => {
    for (;;) {
      const { active, members } = await node.status()
      if (active && members.length === names.length) return
      await delay(100)
    }
  }
  const nodes = await Promise.all(places.map(start))
  try {
    await Promise.all(nodes.map(gathered))
    await nodes.pop()?.close()
    const [, , last] = places as [unknown, unknown, (typeof places)[number]]
    const back = await start(last)
    nodes.push(back)
    await gathered(back)
    await using client = await connect(last.address, { token: clientToken })
    await using lock = await client.lockspace('far').acquire('away')
    expect([client.node, lock.held]).toEqual(['n3', true])
  } finally {
    await Promise.all(nodes.map((node) => node.close()))
    for (const { proxy } of places) proxy.close()
  }
})
