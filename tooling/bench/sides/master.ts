/** A node that masters the names that the node of the benchmark uses. */
import { createNode } from '@holdfast/node'
import { receive, report } from './this-side.ts'
import { CLIENT_TOKEN, PEER_TOKEN } from './tokens.ts'

const lanes = Number(process.argv[2])
const near = await receive()
const node = await createNode({
  name: 'far',
  listen: { port: 0 },
  clientToken: CLIENT_TOKEN,
  peerToken: PEER_TOKEN,
  quickStart: true,
  peers: [{ node: 'near', address: near }],
})
report(node.address)
const cluster = await node.connect()
const space = cluster.lockspace('bench')
// The first user of a name becomes its master, and stays the master while it has a lock there.
for (let lane = 0; lane < lanes; lane += 1) {
  await space.acquire(`lane/${lane}`, { mode: 'NL', notify: false })
}
report('mastered')
