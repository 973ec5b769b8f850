/** No text or number that the client takes may end its session, at its own node or between nodes. */
import { type Cluster, connect } from '@holdfast/client'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createNode, type Node } from '../../src/index.ts'

const token = 'a-token-for-the-clients'
const nodes: Node[] = []
const faults: unknown[] = []

beforeAll(async () => {
  for (const name of ['n1', 'n2']) {
    const peers = nodes.map(({ address }) => ({ node: 'n1', address }))
    const node = await createNode({
      name,
      listen: { port: 0 },
      clientToken: token,
      peerToken: 'a-token-for-the-nodes',
      peers,
      join: peers.length > 0,
      quickStart: true,
      onEvent: (event) => {
        if ('reason' in event && /bad frame|malformed/.test(`${event.reason}`)) faults.push(event)
      },
    })
    nodes.push(node)
    await using own = await node.connect()
    await own.lockspace('s').request('ready', () => undefined)
  }
})
afterAll(() => Promise.all(nodes.map((node) => node.close())))

const texts = ['\ufeffx', '\ufeff\ufeff', 'a\ud800', '', '\0', '__proto__', 'x😀'.repeat(21)]
const long = [
  ...['€', '😀', '\x01', '\u202e'].flatMap((one) => [63, 255, 1_000].map((n) => one.repeat(n))),
]
const numbers = [-0, -1, 0.5, 2 ** 32, 2 ** 53, 1e300, Number.POSITIVE_INFINITY, Number.NaN]
const others = [2n ** 64n + 5n, null, new Array(2), new Date(0), new Uint8Array(5_000)]

type Use = (cluster: Cluster, odd: never) => unknown
const first = (list: AsyncIterable<unknown>): unknown => list[Symbol.asyncIterator]().next()
const take = (cluster: Cluster, options: object) =>
  cluster.lockspace('s').request('free', () => undefined, options)

const uses: Use[] = [
  ...['owner', 'priority', 'timeoutMs', 'mode', 'persistent'].map(
    (key): Use =>
      (cluster, odd) =>
        take(cluster, { [key]: odd }),
  ),
  (cluster, odd) => take(cluster, { range: { start: 0, end: odd } }),
  (cluster, odd) => cluster.lockspace(odd).request(odd, () => undefined, { owner: odd }),
  async (cluster, odd) => (await cluster.lockspace('s').acquire('v')).unlock({ value: odd }),
  (cluster, odd) => cluster.revoke(odd),
  (cluster, odd) => cluster.revoke('n1/999', odd),
  (cluster, odd) => cluster.revoke('n2/999', odd),
  (cluster, odd) => cluster.order(odd),
  (cluster, odd) => cluster.order(`drain ${odd}x`),
  (cluster, odd) => cluster.purge({ node: odd }),
  (cluster, odd) => first(cluster.locks({ pageSize: odd })),
  ...['session', 'node', 'lock'].map(
    (key): Use =>
      (cluster, odd) =>
        first(cluster.locks({ filter: { [key]: odd } })),
  ),
  (cluster, odd) =>
    first(cluster.locks({ filter: { resource: { space: 's', name: 'x', path: odd } } })),
  async (cluster, odd) =>
    (await cluster.openLockspace('o', { attributes: { deadlockMs: odd } })).leave(),
]

test('in a call', async () => {
  const ends: unknown[] = []
  for (const odd of [...texts, ...long, ...numbers, ...others]) {
    await using cluster = await connect(nodes[0]?.address ?? '', {
      token,
      reconnect: false,
      follow: false,
    })
    cluster.onClosed((end) => end.reason !== 'asked' && ends.push({ odd, end }))
    for (const use of uses) {
      // A refusal is fine.
      await (async () => use(cluster, odd as never))().catch(() => undefined)
    }
  }
  expect({ ends, faults }).toEqual({ ends: [], faults: [] })
})

test.each([...texts, '\x01'.repeat(255), '\u202e'.repeat(85)])(
  'as the name of a program and of a lock: %#',
  async (odd) => {
    const open = (node?: Node) =>
      connect(node?.address ?? '', { token, name: odd, reconnect: false })
    await using one = await open(nodes[0])
    await using other = await open(nodes[1])
    const name = Buffer.from(odd || 'x').subarray(0, 254)
    const [a, b] = [name, Buffer.concat([name, Buffer.from('b')])]
    const owners = [one.lockspace(name), other.lockspace(name)] as const
    const held = [await owners[0].acquire(a), await owners[1].acquire(b)]
    // The nodes quote the names when they deny a lock, and in their lists.
    await expect(owners[1].acquire(a, { noQueue: true })).rejects.toMatchObject({
      code: 'lock-denied',
    })
    for (const list of [one.sessions(), other.locks({ filter: { details: true } })]) {
      expect(await Array.fromAsync<unknown>(list)).not.toEqual([])
    }
    expect({ held: held.map((lock) => lock.held), faults }).toEqual({
      held: [true, true],
      faults: [],
    })
  },
)

test.each([5_000.5, Number.POSITIVE_INFINITY])('as `outliveMs`: %d', async (outliveMs) => {
  await using cluster = await connect(nodes[0]?.address ?? '', { token, outliveMs })
  expect(await cluster.lockspace('s').request(`${outliveMs}`, () => 'ran')).toBe('ran')
})
