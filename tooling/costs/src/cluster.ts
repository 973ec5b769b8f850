/** Three nodes and their programs, started through the public API. */
import type { Cluster } from '@holdfast/client'
import { currentThread, sleep } from './virtual/event-loop.ts'
import { inCopy } from './virtual/modules.ts'

/** The three nodes count as one process. */
export const NODES = 'nodes'

const PORTS = [7_400, 7_401, 7_402]
export const ADDRESSES: readonly string[] = PORTS.map((port) => `tcp://127.0.0.1:${port}`)
const CLIENT_TOKEN = 'a-token-for-the-clients'
/** By then each node has its share of the names. */
const START_MS = 3_000

export async function startNodes(): Promise<void> {
  const { createNode }: typeof import('@holdfast/node') = await import(
    inCopy('@holdfast/node', NODES)
  )
  const all = ADDRESSES.map((address, at) => ({ node: `n${at + 1}`, address }))
  for (const [at, { node: name }] of all.entries()) {
    await inProcess(NODES, () =>
      createNode({
        name,
        listen: { port: PORTS[at] as number },
        peers: all.filter(({ node }) => node !== name),
        clientToken: CLIENT_TOKEN,
        peerToken: 'a-token-for-the-nodes',
        // The nodes have no disk.
        quickStart: true,
        // The default of a daemon.
        sessionTimeoutMs: 10_000,
      }),
    )
  }
  await sleep(START_MS)
}

export function inProcess<Result>(process: string, main: () => Result): Result {
  return currentThread.run({ process, blockedUntil: 0 }, main)
}

/** Connects the current process. */
export async function connectTo(addresses = ADDRESSES.slice(0, 1)): Promise<Cluster> {
  const name = currentThread.getStore()?.process ?? ''
  const { connect }: typeof import('@holdfast/client') = await import(
    inCopy('@holdfast/client', name)
  )
  return await connect(addresses, { token: CLIENT_TOKEN, name })
}
