// @module-tag slow
/** Programs as the first 0.1.0 let users write them. Do not bring them up to date. */
import { createCluster } from '@holdfast/client'
import { createPortOpener, openRawSession } from '@holdfast/client/raw-session'
import { createCallWriter, createEventReader } from '@holdfast/client/wire'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { withDefaults } from '../../src/daemon/deprecated.ts'
import { BUFFERED_BYTES_MAX, pausable } from '../../src/gateway/pausable.ts'
import { createNode } from '../../src/index.ts'

const fixture = new URL(
  '../../../../packages/transport/test/released/tcp-transport.ts',
  import.meta.url,
)
const { tcpTransport } = await import(fixture.href)

async function start(options) {
  const node = await createNode({ quickStart: true, ...options })
  onTestFinished(() => node.close())
  return node
}

/** The port of a session over the TCP adapter. */
async function portTo(address) {
  const identity = {
    cluster: 'holdfast',
    node: 'client',
    incarnation: '0'.repeat(16),
    role: 'client',
  }
  const transport = tcpTransport({ identity })
  onTestFinished(() => transport.close())
  const channel = await transport.dial({ address })
  const [writer, reader] = [createCallWriter(transport.limits), createEventReader(transport.limits)]
  return {
    send(call) {
      for (const frame of writer.encode([call])) channel.send(frame)
    },
    receive: (events) =>
      channel.receive({
        onFrame(frame) {
          for (const event of reader.decode(frame).items) events.onEvent(event)
        },
        onClose: (reason) => events.onClose(reason),
      }),
    close: (reason) => channel.close(reason),
  }
}

test('an adapter that cannot pause carries three nodes and their clients', async () => {
  const peers = []
  for (const node of ['n1', 'n2', 'n3']) {
    const port = await getPort()
    peers.push({ node, port, address: `tcp://127.0.0.1:${port}` })
  }
  for (const { node: name, port } of peers) {
    const others = peers.filter(({ node }) => node !== name)
    await start({
      name,
      timing: 'wan',
      peers: others.map(({ node, address }) => ({ node, address })),
      transport: (identity) => tcpTransport({ identity, port }),
    })
  }
  const tokens = []
  const play = async ({ address, node }) => {
    await using cluster = await createCluster({ openPort: () => portTo(address) })
    const space = cluster.lockspace('a')
    for (let round = 0; round < 10; round += 1) {
      await space.request('b', (lock) => void tokens.push(lock.token))
    }
    // More calls than the lane of a session takes, so the node pauses the channel.
    const many = Array.from({ length: node === 'n1' ? 3_000 : 0 }, (_, at) =>
      space.acquire(`${at}`),
    )
    expect((await Promise.all(many)).every(({ held }) => held)).toBe(true)
  }
  await Promise.all(peers.map(play))
  expect(tokens).toEqual([...new Set(tokens)].toSorted((a, b) => (a < b ? -1 : 1)))
  expect(tokens).toHaveLength(30)
})

test('the frames of a paused client wait up to a bound, and come after the pause', async () => {
  let adapter = {}
  let floods = 0
  let frames = 0
  const channel = pausable(
    { send: () => 'full', receive: (events) => (adapter = events) },
    () => floods++,
  )
  channel.receive({ onFrame: () => frames++, onClose: () => undefined })
  channel.send(new Uint8Array(1))
  expect(channel.queuedBytes).toBeGreaterThan(0)
  adapter.onDrain()
  expect(channel.queuedBytes).toBe(0)

  channel.pause()
  const frame = new Uint8Array(BUFFERED_BYTES_MAX / 32)
  for (let count = 0; count < 32; count += 1) adapter.onFrame(frame)
  expect([frames, floods]).toEqual([0, 1])
  channel.resume()
  await expect.poll(() => frames).toBe(31)
})

test('a clock with jumped, and a receiver with onEvent', async () => {
  const token = 'a-token-of-sixteen-characters'
  const node = await start({ name: 'n1', listen: { port: 0 }, clientToken: token })
  const open = createPortOpener([node.address], { token })
  const openPort = async () => {
    const port = await open(undefined)
    return {
      send: (call) => port.send(call),
      receive: ({ onEvent, onClose }) => port.receive({ onEvent, onClose }),
      close: (reason) => port.close(reason),
    }
  }
  const jumps = []
  const clock = { now: () => performance.now(), jumped: () => jumps.pop() ?? false }
  await using cluster = await createCluster({ openPort, clock })
  const lock = await cluster.lockspace('a').acquire('b')
  expect(lock.held).toBe(true)
  jumps.push(true)
  expect(lock.held).toBe(false)

  const raw = await openRawSession({ openPort, onEvent: () => undefined, onEnd: () => undefined })
  expect(raw.opened.node).toBe('n1')
  raw.close()
})

test('a setting that a program does not know has its default', () => {
  expect(withDefaults({ name: 'n1', port: 1 })).toMatchObject({ port: 1, logLevel: 'info' })
})
