/** Locks of a program with a node of its own, mastered by another node. */
import { createNode } from '@holdfast/node'
import getPort from 'get-port'
import { compare, thousands } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { startChild } from '../sides/start-child.ts'
import { CLIENT_TOKEN, PEER_TOKEN } from '../sides/tokens.ts'
import { rate, unlocking } from './client.ts'
import { openEcho } from './echo.ts'

const MANY = 128

export const remoteRows: readonly Row[] = [
  {
    name: 'remote-128',
    what: 'remote master, 128 in flight, pairs per second',
    against: 'batching ws echo, as pairs',
    atLeast: 0.6,
    measure,
  },
]

async function measure({ forMs }: MeasureOptions): Promise<Finding> {
  await using master = startChild('master', MANY)
  const port = await getPort()
  master.send(`ws://127.0.0.1:${port}`)
  await using node = await createNode({
    name: 'near',
    // Otherwise this node would become the master of the names that it uses, after 8 s.
    weight: 0,
    listen: { port },
    clientToken: CLIENT_TOKEN,
    peerToken: PEER_TOKEN,
    quickStart: true,
    peers: [{ node: 'far', address: await master.receive() }],
  })
  await using cluster = await node.connect()
  await using echo = await openEcho()
  await using packed = await openEcho('packed')
  if ((await master.receive()) !== 'mastered') throw new Error('the far node did not become master')
  const pair = unlocking(cluster.lockspace('bench'))
  const { ours, theirs, ratio } = await compare(rate(pair, MANY), rate(echo.pair, MANY), forMs)
  const objects = await compare(rate(pair, MANY), rate(packed.pair, MANY), forMs / 2)
  const held = await cluster.lockspace('bench').acquire('lane/0')
  if ((await cluster.locks()).length > 0) throw new Error('the near node has become a master')
  await held.unlock()
  const detail = `${thousands(ours)}/s, ${thousands(theirs)}/s; ${objects.ratio.toFixed(2)} times an echo of MessagePack`
  return { ratio, detail }
}
