/** Holdfast's ways to lock with a node in the client's process. */
import { setImmediate as turn } from 'node:timers/promises'
import { handOver, type Lockspace, redeem } from '@holdfast/client'
import { createNode, embed } from '@holdfast/node'
import { postgres } from '@holdfast/store-postgres'
import { PAIRS_AT_ONCE, type Use } from '../measure/lanes.ts'
import { unlocking } from './holdfast.ts'
import type { ClientSpec } from './start-client.ts'
import { CLIENT_TOKEN, PEER_TOKEN } from './tokens.ts'

const FILL_STEP = 500

async function embedOn(port: string, { thread = true }: ClientSpec): Promise<Lockspace> {
  const store = postgres(`postgres://postgres@127.0.0.1:${port}/postgres`)
  const cluster = await embed({ store, listen: { port: 0 }, quickStart: true, thread })
  await cluster.ready()
  return cluster.lockspace('bench')
}

/** Names that recur are locked with `request`. */
export async function openReplica(port: string, spec: ClientSpec): Promise<Use> {
  const space = await embedOn(port, spec)
  const options = { timeoutMs: 5_000 }
  if (spec.names === 'new') return unlocking(space, options)
  return (key) => space.request(`lane/${key}`, options, async () => undefined)
}

/** Locks a name, hands it over, redeems the ticket and unlocks. */
export async function openTickets(port: string, spec: ClientSpec): Promise<Use> {
  const space = await embedOn(port, spec)
  const give = async (name: string): Promise<string> =>
    await handOver(await space.acquire(name), { withinMs: 3_600_000 })
  for (let from = 0; from < (spec.backlog ?? 0); from += FILL_STEP)
    await Promise.all(Array.from({ length: FILL_STEP }, (_, at) => give(`waiting/${from + at}`)))
  return async (key) => {
    const lock = await redeem(space, await give(`lane/${key}`))
    await lock.unlock()
  }
}

/** The peer of `master.ts`. The addresses are its own port, and the address of that node. */
export async function openNearNode(port: string, { addresses }: ClientSpec): Promise<Use> {
  const node = await createNode({
    name: 'near',
    // Otherwise this node would become the master of the names that it uses.
    weight: 0,
    listen: { port: Number(port) },
    clientToken: CLIENT_TOKEN,
    peerToken: PEER_TOKEN,
    quickStart: true,
    peers: [{ node: 'far', address: String(addresses[1]) }],
  })
  return unlocking((await node.connect()).lockspace('bench'))
}

/** A single node without a thread. Each use is `PAIRS_AT_ONCE` pairs. */
export async function openOwnNode(_: string, { options }: ClientSpec): Promise<Use> {
  const node = await createNode({ name: 'near', listen: { port: 0 }, quickStart: true })
  const space = (await node.connect()).lockspace('bench')
  return async () => {
    for (let pair = 0; pair < PAIRS_AT_ONCE; pair += 1) {
      const lock = await space.acquire('order/42', options)
      await lock.unlock()
    }
    await turn()
  }
}
