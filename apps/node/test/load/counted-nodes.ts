/**
 * A process with three nodes. It sends the first node's address, and then answers `count` with the calls of each
 * function since the last one, by V8's precise coverage. A number advances its clocks by so many ms, and `suspend`
 * only the wall clock, by an hour.
 */
import { Session } from 'node:inspector/promises'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { TIMING_DEFAULT } from '@holdfast/membership'
import type { Node } from '../../src/index.ts'

// The test advances the clocks during the count. Otherwise a busy machine would add heartbeats to each pair.
let setTo: number | undefined
const monotonic = performance.now.bind(performance)
let wallOffset = Date.now() - monotonic()
const now = () => setTo ?? monotonic()
Object.getPrototypeOf(performance).now = now
Date.now = () => Math.floor(wallOffset + now())
os.uptime = () => now() / 1_000
syncBuiltinESMExports()
const { createNode } = await import('../../src/index.ts')

process.on('disconnect', () => process.exit())
const inspector = new Session()
inspector.connect()
await inspector.post('Profiler.enable')
await inspector.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false })

const nodes: Node[] = []
let changedAt = 0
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
    onEvent({ kind }) {
      if (['installed', 'activated', 'recovered'].includes(kind)) changedAt = performance.now()
    },
    ...JSON.parse(process.argv[2] ?? '{}'),
  })
  nodes.push(node)
  await using own = await node.connect()
  await own.ready()
}
// A new member gets its share of the names a moment later.
do await delay(1_000)
while (performance.now() - changedAt < 1_000)
setTo = monotonic()

process.on('message', async (message) => {
  if (typeof message === 'number') {
    setTo = now() + message
    return
  }
  if (message === 'suspend') {
    wallOffset += 3_600_000
    process.send?.('resumed')
    return
  }
  const { result } = await inspector.post('Profiler.takePreciseCoverage')
  const calls = result.flatMap(({ url, functions }) =>
    functions.map(({ functionName, ranges }) => [`${url} ${functionName}`, ranges[0]?.count ?? 0]),
  )
  process.send?.(calls)
})
process.send?.(nodes[0]?.address)
