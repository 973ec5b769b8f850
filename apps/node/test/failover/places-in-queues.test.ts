/** Requests of programs at real nodes keep their order when their sessions move. */
import { type Cluster, connect } from '@holdfast/client'
import { webLocks } from '@holdfast/client/web-locks'
import { afterEach, expect, test } from 'vitest'
import { createNode, type Node } from '../../src/index.ts'

const token = 'a-token-for-clients'
const nodes: Node[] = []

afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.close()))
})

/** Starts a node, and waits until it grants. Each later one joins the first. */
async function start(name: string): Promise<string> {
  const peers = nodes.slice(0, 1).map(({ address = '' }) => ({ node: 'n1', address }))
  const secrets = { clientToken: token, peerToken: 'a-token-for-the-peers' }
  const listen = { port: 0 }
  const join = peers.length > 0
  const node = await createNode({
    name,
    listen,
    peers,
    join,
    quickStart: true,
    limits: { drainMs: 60_000 },
    ...secrets,
  })
  nodes.push(node)
  await using own = await node.connect()
  await own.lockspace('queue').request('first', () => undefined)
  return node.address ?? ''
}

async function waitersOf(cluster: Cluster): Promise<readonly string[]> {
  const waiting: string[] = []
  for await (const lock of cluster.locks({ scope: 'cluster' })) {
    if (lock.queue === 'waiting') waiting.push(lock.node)
  }
  return waiting
}

test('a planned stop of their node keeps the order of requests, also of web locks', async () => {
  const [n1, n2] = [await start('n1'), await start('n2')]
  await using stays = await connect(n1, { token })
  await using moves = await connect([n2, n1], { token })
  const turns: Record<'plain' | 'web', number[]> = { plain: [], web: [] }
  const release = Promise.withResolvers<void>()
  const held = await stays.lockspace('queue').acquire('plain')
  const webHeld = Promise.withResolvers<void>()
  const all: Promise<unknown>[] = [
    webLocks(stays).request('web', () => {
      webHeld.resolve()
      return release.promise
    }),
  ]
  await webHeld.promise
  for (const [at, cluster] of [moves, stays, moves, stays].entries()) {
    all.push(cluster.lockspace('queue').request('plain', () => turns.plain.push(at)))
    all.push(webLocks(cluster).request('web', () => turns.web.push(at)))
    await expect.poll(() => waitersOf(stays), { interval: 5 }).toHaveLength(2 * (at + 1))
  }
  expect(await waitersOf(stays)).toContain('n2')
  await nodes.at(-1)?.leave({ permanent: true })
  await held.unlock()
  release.resolve()
  await Promise.all(all)
  expect(turns).toEqual({ plain: [0, 1, 2, 3], web: [0, 1, 2, 3] })
})
