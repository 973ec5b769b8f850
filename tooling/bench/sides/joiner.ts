/** A node that joins another one. Arguments: its port, and the address of the other. */
import { createNode } from '@holdfast/node'
import './this-side.ts'
import { PEER_TOKEN } from './tokens.ts'

const [port, address = ''] = process.argv.slice(2)
await createNode({
  name: 'joiner',
  listen: { port: Number(port) },
  peerToken: PEER_TOKEN,
  peers: [{ node: 'host', address }],
  join: true,
  quickStart: true,
})
