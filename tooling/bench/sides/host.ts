/**
 * A node that holds many locks for its own process, and reports its event loop delay while another node
 * joins. Argument: the number of names.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout as delay } from 'node:timers/promises'
import { createNode } from '@holdfast/node'
import { holdMany, openSessions } from './hold-many.ts'
import { receive, report } from './this-side.ts'
import { PEER_TOKEN } from './tokens.ts'

const AFTER_MS = 3_000
const many = Number(process.argv[2])
const node = await createNode({
  name: 'host',
  listen: { port: 0 },
  peerToken: PEER_TOKEN,
  quickStart: true,
})
await holdMany(many, await openSessions(many, () => node.connect()))
report(node.address)
await receive()
// The histogram takes a sample each millisecond: how long a turn kept the next one waiting.
const turns = monitorEventLoopDelay({ resolution: 1 })
turns.enable()
while ((await node.status()).members.length < 2) await delay(20)
await delay(AFTER_MS)
turns.disable()
report(JSON.stringify({ p999: turns.percentile(99.9) / 1e6, longest: turns.max / 1e6 }))
