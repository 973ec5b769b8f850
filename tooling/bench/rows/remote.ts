/** Locks of a program with a node of its own, mastered by another node. */
import getPort from 'get-port'
import { type Side, timeSides } from '../measure/baselines.ts'
import { withNote } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { startChild } from '../sides/start-child.ts'
import { onEcho } from './client.ts'
import { rates, startClients } from './sides.ts'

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

const nearAndFar: Side = async (parts) => {
  const [far, port] = [parts.use(startChild('master', MANY)), await getPort()]
  far.send(`ws://127.0.0.1:${port}`)
  const addresses = [port, await far.receive()]
  const clients = await startClients(parts, { system: 'near-node', inFlight: MANY }, addresses)
  await far.receive()
  return clients
}

async function measure({ forMs }: MeasureOptions): Promise<Finding> {
  const sides = [nearAndFar, onEcho('echo'), onEcho('packed-echo')] as const
  const [ours, raw, packed] = await timeSides(sides, { load: 'pairs', forMs })
  const note = `${rates(ours, packed).ratio.toFixed(2)} times an echo of MessagePack`
  return withNote(rates(ours, raw), note)
}
