// @module-tag extended
/** Nodes that are started as operators start them over the years: they gather, and never make two clusters of one name. */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect, handOver, OrphanNotFoundError, redeem } from '@holdfast/client'
import getPort from 'get-port'
import { expect, test } from 'vitest'
import { createNode, type Node, type NodeOptions } from '../../src/index.ts'
import { startFarProxy } from '../support/far-proxy.ts'
import { folderOfTest } from '../support/folder.ts'
import { startNodeProcess } from '../support/node-process.ts'

const names = ['n1', 'n2', 'n3']
const everybody = names.join(' ')
const clientToken = 'a-token-for-the-clients'
const peerToken = 'a-token-for-the-peers'

/** Three places for nodes. A start at a place ends the node that was there, as a crash does. */
async function threePlaces({ onTestFinished }, { isFar = false } = {}) {
  const places = {}
  for (const name of names) {
    const port = await getPort()
    const proxy = isFar ? await startFarProxy(port) : undefined
    places[name] = { port, address: `ws://127.0.0.1:${proxy?.address().port ?? port}` }
    onTestFinished(async () => {
      await places[name].node?.close()
      proxy?.close()
    })
  }
  /** `peers` are names. By default they are the two other ones. */
  return async (name: string, { peers = names, ...options }: Partial<NodeOptions> = {}) => {
    const place = places[name]
    await place.node?.close()
    place.node = await createNode({
      name,
      listen: { port: place.port },
      advertise: place.address,
      peers: peers
        .filter((node) => node !== name)
        .map((node) => ({ node, address: places[node].address })),
      peerToken,
      clientToken,
      timing: isFar ? 'wan' : 'fast',
      quickStart: true,
      ...options,
    })
    return place.node
  }
}

async function membersAt(node: Node): Promise<string> {
  const { state, active, members } = await node.status()
  return state === 'member' && active ? members.map((member) => member.node).join(' ') : state
}

async function until(condition: () => Promise<boolean>): Promise<void> {
  while (!(await condition())) await delay(100)
}

const gathered = (nodes: readonly Node[], members = everybody) =>
  Promise.all(nodes.map((node) => until(async () => (await membersAt(node)) === members)))

async function tokenAt(node: Node): Promise<bigint> {
  await using session = await node.connect()
  return await session.lockspace('a').request('b', (lock) => lock.token ?? 0n)
}

test.concurrent('with timing `wan`, nodes gather and take one back over round trips of half a second', async (context) => {
  const folder = await folderOfTest(context)
  const start = await threePlaces(context, { isFar: true })
  const startOne = (name: string) => start(name, { dataDir: join(folder, name) })
  await gathered(await Promise.all(names.map(startOne)))
  const back = await startOne('n3')
  await gathered([back])
  await using client = await connect(back.address, { token: clientToken })
  await using lock = await client.lockspace('far').acquire('away')
  expect([client.node, lock.held]).toEqual(['n3', true])
})

test.concurrent('the first node of a grown cluster joins it again after a restart without a disk', async (context) => {
  const dataDir = await folderOfTest(context)
  const start = await threePlaces(context)
  const n1 = await start('n1', { peers: [] })
  const n2 = await start('n2', { join: true, peers: ['n1'] })
  await gathered([n1, n2, await start('n3', { join: true, peers: ['n1'] })])
  // Its two companions need the votes that follow in views of their own.
  for (const node of [n1, n2]) {
    await until(async () => (await node.status()).members.every(({ votes }) => votes === 1))
  }
  // With `quickStart` a busy machine may end the listening before the others have dialed.
  const back = await start('n1', { peers: [], quickStart: false, dataDir })
  const seen = new Set<string>()
  await until(async () => seen.add(await membersAt(back)).has(everybody))
  expect([...seen]).not.toContain('n1')
})

test.concurrent('nodes that were tried alone do not serve apart when they are made peers', async (context) => {
  const folder = await folderOfTest(context)
  const start = await threePlaces(context)
  for (const name of names) {
    const node = await start(name, { dataDir: join(folder, name), peers: [] })
    await gathered([node], name)
    await node.close()
  }
  for (const name of names) {
    const { why, reason } = await (await start(name, { dataDir: join(folder, name) })).stopped
    expect(why).toBe('halted')
    expect(reason).toContain(`belongs to a cluster of ${name}, which knows none of its peers`)
  }
})

test.concurrent('nodes without folders serve again after they were killed and started in turn', async (context) => {
  const start = await threePlaces(context)
  const tokenAfterStarts = async (): Promise<bigint> => {
    const nodes = [await start('n1'), await start('n2'), await start('n3')]
    await gathered(nodes)
    return await tokenAt(nodes[0])
  }
  const before = await tokenAfterStarts()
  expect(await tokenAfterStarts()).toBeGreaterThan(before)
})

test.concurrent('voters without folders get one in turn, and keep their locks and tickets', async (context) => {
  const [folder, start] = [await folderOfTest(context), await threePlaces(context)]
  const withFolder = (name: string) =>
    start(name, { dataDir: join(folder, name), quickStart: false })
  const nodes = await Promise.all(names.map((name) => start(name)))
  await gathered(nodes)
  const addresses = nodes.map(({ address }) => address)
  await using client = await connect(addresses, { token: clientToken })
  const lock = await client.lockspace('a').acquire('held')
  const ticket = await handOver(await client.lockspace('a').acquire('given'), {
    withinMs: 30 * 86_400_000,
  })
  for (const [at, name] of names.entries()) {
    await nodes[at].leave()
    nodes[at] = await withFolder(name)
    await until(async () => (await nodes[at].status()).votes?.spare === true)
    await gathered(nodes)
  }
  expect(lock.held).toBe(true)
  await Promise.all(nodes.map((node) => node.close()))
  await using session = await (await Promise.all(names.map(withFolder)))[0].connect()
  expect((await redeem(session.lockspace('a'), ticket)).held).toBe(true)
})

test.concurrent('a new cluster grants no lock that a client of its hung predecessor still trusts', async (context) => {
  const options = { name: 'n1', listen: { port: 0 }, peerToken, clientToken }
  // An order may have given the predecessor this timing. The options of its successor do not tell.
  const earlier = { ...options, timing: 'wan', quickStart: true } as const
  await using predecessor = await startNodeProcess({ node: earlier })
  await using client = await connect(predecessor.address, { token: clientToken })
  const first = await client.lockspace('a').acquire('b')
  predecessor.freeze()
  await using successor = await createNode({ ...options, dataDir: await folderOfTest(context) })
  await using session = await successor.connect()
  await session.order('init')
  await using second = await session.lockspace('a').acquire('b')
  expect({ first: first.held, second: second.held }).toEqual({ first: false, second: true })
})

test.concurrent.for([
  ['without a data directory', () => ({})],
  ['on an empty directory', (dataDir) => ({ dataDir })],
  ['on a socket', (folder) => ({ listen: { port: 0 }, socketPath: `${folder}.sock` })],
])('a node %s waits for the clients of its killed predecessor', async ([, more], context) => {
  const folder = await folderOfTest(context)
  const place = { name: 'n1', listen: { port: await getPort() }, clientToken, timing: 'default' }
  const optionsIn = (name: string) => ({ ...place, ...more(join(folder, name)) })
  const predecessor = await startNodeProcess({ node: { ...optionsIn('old'), quickStart: true } })
  await using client = await connect(predecessor.address, { token: clientToken })
  await client.lockspace('a').acquire('b')
  await predecessor[Symbol.asyncDispose]()
  const killedAt = performance.now()
  await using successor = await createNode(optionsIn('new'))
  await tokenAt(successor)
  // A stalled client trusts its lock for up to the maximum session lease.
  expect(performance.now() - killedAt).toBeGreaterThan(10_000)
})

test.concurrent('fencing tokens rise over restarts of a node that stores nothing', async () => {
  let last = 0n
  for (let starts = 0; starts < 3; starts += 1) {
    await using node = await createNode({ name: 'n1', listen: { port: 0 } })
    const token = await tokenAt(node)
    expect(token).toBeGreaterThan(last)
    last = token
  }
})

test.concurrent('a witness gives a member the tickets that it has missed', async (context) => {
  const folder = await folderOfTest(context)
  const start = await threePlaces(context)
  const startOne = (name: string) =>
    start(name, { dataDir: join(folder, name), witness: name === 'n3' })
  const [n1, n2, n3] = await Promise.all(names.map(startOne))
  const ticketAt = async (node: Node, name: string) => {
    await using session = await node.connect()
    return await handOver(await session.lockspace('a').acquire(name), { withinMs: 3_600_000 })
  }
  const redeemAt = async (node: Node, ticket: string) => {
    await using session = await node.connect()
    await (await redeem(session.lockspace('a'), ticket)).unlock()
  }
  await gathered([n1, n2], 'n1 n2')
  const used = await ticketAt(n1, 'used')
  await n2.close()
  await gathered([n1], 'n1')
  await redeemAt(n1, used)
  const missed = await ticketAt(n1, 'missed')
  await Promise.all([n1.close(), n3.close()])
  const [back] = await Promise.all(['n2', 'n3'].map(startOne))
  await gathered([back], 'n2')
  await redeemAt(back, missed)
  await expect(redeemAt(back, used)).rejects.toThrow(OrphanNotFoundError)
})
