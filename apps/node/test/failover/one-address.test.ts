// @module-tag extended
/** A program has one address: that of a balancer, or that of one node. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect as connectTcp, createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { connect } from '@holdfast/client'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createNode, type Node } from '../../src/index.ts'
import { patient } from '../support/memory-nodes.ts'

const token = 'a-token-for-the-clients'
const nodes: Node[] = []
const cuts = new Set<() => void>()
/** The nodes of the balancer's next connections. The last one stays. */
let next: number[] = []

const balancer = createServer((near) => {
  const { address } = nodes[(next.length > 1 ? next.shift() : next[0]) ?? 0] as Node
  const far = connectTcp(Number(new URL(address).port), '127.0.0.1')
  const cut = (): void => void [near.destroy(), far.destroy()]
  for (const socket of [near, far]) socket.on('error', cut)
  cuts.add(cut)
  near.pipe(far).pipe(near)
})

async function order(words: string): Promise<void> {
  await using operator = await (nodes[2] as Node).connect()
  await operator.order(words)
}

beforeAll(async () => {
  for (const name of ['n1', 'n2', 'n3']) {
    const peers = nodes.map(({ name: node, address }) => ({ node, address }))
    const tokens = { clientToken: token, peerToken: 'a-token-for-the-nodes' }
    const joining = { peers, join: peers.length > 0, quickStart: true }
    const node = await createNode({ name, listen: { port: 0 }, ...patient, ...tokens, ...joining })
    nodes.push(node)
    await using own = await node.connect()
    await own.ready()
  }
  await once(balancer.listen(0, '127.0.0.1'), 'listening')
  await order('drain n1')
})
afterAll(async () => {
  balancer.close()
  await Promise.all(nodes.map((node) => node.close()))
})

test.each([0, 60_000])(
  'behind a balancer a program passes a drained node, at first and in a move (mayBlockMs %i)',
  async (mayBlockMs) => {
    next = [0, 0, 1]
    const address = `ws://127.0.0.1:${balancer.address().port}`
    await using cluster = await connect(address, { token, mayBlockMs })
    const lock = await cluster.lockspace('s').acquire('a')
    expect(cluster.node).toBe('n2')
    next = [0, 0, 2]
    for (const cut of cuts) cut()
    await expect.poll(() => cluster.node).toBe('n3')
    await lock.unlock()
  },
)

test('a program that blocks from its first lock on moves to a node whose address it was not given, and on when that node stops', async ({
  onTestFinished,
}) => {
  const [, second, third] = nodes as [Node, Node, Node]
  const file = fileURLToPath(new URL('../support/blocking-program.ts', import.meta.url))
  const terms = { address: second.address, token, name: 'b', mayBlockMs: 6e5, blockMs: 6e5 }
  const program = spawn(process.execPath, [
    '--conditions=@holdfast/source',
    file,
    JSON.stringify(terms),
  ])
  onTestFinished(() => void program.kill())
  await once(createInterface(program.stdout), 'line')
  await order('drain n2')
  const locksAt = async (node: Node) => {
    await using cluster = await node.connect()
    return await Array.fromAsync(cluster.locks({ filter: { resource: { space: 's', name: 'b' } } }))
  }
  await expect.poll(() => locksAt(third)).toMatchObject([{ node: 'n3', granted: 'EX' }])
  await order('resume n2')
  await third.leave()
  await expect.poll(() => locksAt(second)).toMatchObject([{ node: 'n2', granted: 'EX' }])
})
