/**
 * A process with three nodes. It sends the first node's address, and then answers each message with the calls of each
 * function since the last one, by V8's precise coverage.
 */
import { Session } from 'node:inspector/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { TIMING_DEFAULT } from '@holdfast/membership'
import { createNode, type Node } from '../src/index.ts'

process.on('disconnect', () => process.exit())
const inspector = new Session()
inspector.connect()
await inspector.post('Profiler.enable')
await inspector.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false })

const nodes: Node[] = []
for (const name of ['n1', 'n2', 'n3']) {
  const peers = nodes.map(({ name: node, address }) => ({ node, address }))
  const node = await createNode({
    name,
    peers,
    join: peers.length > 0,
    quickStart: true,
    listen: { port: 0 },
    http: { port: 0 },
    timing: { ...TIMING_DEFAULT, promiseMs: 120_000 },
    limits: { sessionLeaseMs: 120_000 },
    ...JSON.parse(process.argv[2] ?? '{}'),
  })
  nodes.push(node)
  await using own = await node.connect()
  await own.ready()
}
// A new member gets its share of the names a moment later.
await delay(1_000)

process.on('message', async () => {
  const { result } = await inspector.post('Profiler.takePreciseCoverage')
  const calls = result.flatMap(({ url, functions }) =>
    functions.map(({ functionName, ranges }) => [`${url} ${functionName}`, ranges[0]?.count ?? 0]),
  )
  process.send?.(calls)
})
process.send?.(nodes[0]?.address)
