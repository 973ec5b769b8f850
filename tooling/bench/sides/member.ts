/**
 * A node that reports its event loop delay, from `measure` to the next message. Arguments: its port, and
 * those of all nodes. It leaves the cluster on SIGTERM.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { createNode } from '@holdfast/node'
import { receive, report } from './this-side.ts'
import { CLIENT_TOKEN, PEER_TOKEN } from './tokens.ts'

const [own, ...ports] = process.argv.slice(2)
const node = await createNode({
  name: `n${own}`,
  listen: { port: Number(own) },
  clientToken: CLIENT_TOKEN,
  peerToken: PEER_TOKEN,
  quickStart: true,
  peers: ports
    .filter((port) => port !== own)
    .map((port) => ({ node: `n${port}`, address: `ws://127.0.0.1:${port}` })),
})
process.once('SIGTERM', () => void node.leave())
report(node.address)
await receive()
const turns = monitorEventLoopDelay({ resolution: 1 })
turns.enable()
await receive()
report(JSON.stringify({ p999: turns.percentile(99.9) / 1e6, longest: turns.max / 1e6 }))
