import { connect } from '@holdfast/client'
import { afterEach, expect, test, vi } from 'vitest'
import { createNode, type Node, type NodeOptions, type NodePeer } from '../src/index.ts'
import { folderOfTest } from './folder.ts'
import { startNodeProcess } from './node-process.ts'

/** Nodes that are started as operators start them over the years: never two clusters of one name. */
const PORTS: Readonly<Record<string, number>> = { n1: 18_511, n2: 18_512, n3: 18_513 }
const peerToken = 'a-token-for-the-peers'
const running = new Map<string, Node>()

afterEach(async () => {
  await Promise.all([...running.values()].map((node) => node.close()))
  running.clear()
})

function peersOf(...names: readonly string[]): readonly NodePeer[] {
  return names.map((node) => ({ node, address: `ws://127.0.0.1:${PORTS[node]}` }))
}

async function start(name: string, options: Partial<NodeOptions> = {}): Promise<Node> {
  const listen = { port: PORTS[name] ?? 0 }
  const node = await createNode({
    name,
    listen,
    peerToken,
    timing: 'fast',
    quickStart: true,
    ...options,
  })
  running.set(name, node)
  return node
}

async function membersAt(node: Node): Promise<string> {
  const { state, active, members } = await node.status()
  return state === 'member' && active ? members.map((member) => member.node).join(' ') : state
}

const patiently = { timeout: 300_000, interval: 100 }

test('the first node of a grown cluster joins it again after a restart without a disk', async () => {
  const onEvent = vi.fn()
  await start('n1', { onEvent })
  await start('n2', { join: true, peers: peersOf('n1'), onEvent })
  await start('n3', { join: true, peers: peersOf('n1') })
  const everybody = 'n1 n2 n3'
  for (const node of running.values()) {
    await vi.waitFor(async () => expect(await membersAt(node)).toBe(everybody), patiently)
  }
  // Its two companions need the votes that follow in views of their own.
  await vi.waitFor(async () => {
    const { members } = await (running.get('n2') as Node).status()
    expect(members.every(({ votes }) => votes === 1)).toBe(true)
  }, patiently)
  const warnings = onEvent.mock.calls.flat().filter(({ kind }) => kind === 'outgrown')
  expect(warnings).toEqual([{ kind: 'outgrown', voters: ['n2', 'n3'] }])
  await running.get('n1')?.close()
  // With `quickStart` a busy machine may end the listening before the others have dialed.
  const first = await start('n1', { quickStart: false })
  const seen = new Set<string>()
  await vi.waitFor(async () => {
    seen.add(await membersAt(first))
    expect([...seen]).toContain(everybody)
  }, patiently)
  expect([...seen]).not.toContain('n1')
})

test('nodes that were tried alone do not serve apart when they are made peers', async () => {
  const dataDirs = new Map<string, string>()
  for (const name of Object.keys(PORTS)) {
    const dataDir = await folderOfTest()
    dataDirs.set(name, dataDir)
    const node = await start(name, { dataDir })
    await vi.waitFor(async () => expect(await membersAt(node)).toBe(name), patiently)
    await node.close()
  }
  for (const [name, dataDir] of dataDirs) {
    const peers = peersOf(...Object.keys(PORTS).filter((other) => other !== name))
    const node = await start(name, { dataDir, peers })
    const { why, reason } = await node.stopped
    expect(why).toBe('halted')
    expect(reason).toContain(`belongs to a cluster of ${name}, which knows none of its peers`)
  }
})

test('nodes without folders serve again after they were killed and started in turn', async () => {
  const names = Object.keys(PORTS)
  const startOne = (name: string): Promise<Node> =>
    start(name, { peers: peersOf(...names.filter((other) => other !== name)) })
  const tokenAt = async (node: Node): Promise<bigint> => {
    await using session = await node.connect()
    return await session.lockspace('a').request('b', (lock) => lock.token ?? 0n)
  }
  const everybodyServes = async (): Promise<void> => {
    for (const node of running.values()) {
      await vi.waitFor(async () => expect(await membersAt(node)).toBe(names.join(' ')), patiently)
    }
  }
  await Promise.all(names.map(startOne))
  await everybodyServes()
  const before = await tokenAt(running.get('n1') as Node)
  for (const name of names) {
    await running.get(name)?.close()
    await startOne(name)
  }
  await everybodyServes()
  expect(await tokenAt(running.get('n1') as Node)).toBeGreaterThan(before)
})

test('a new cluster grants no lock that a client of its hung predecessor still trusts', async () => {
  const clientToken = 'a-token-for-the-clients'
  const options = { name: 'n1', listen: { port: 0 }, peerToken, clientToken }
  // An order may have given the predecessor this timing. The options of its successor do not tell.
  const earlier = { ...options, timing: 'wan', quickStart: true } as const
  await using predecessor = await startNodeProcess({ node: earlier })
  await using client = await connect(predecessor.address, { token: clientToken })
  const first = await client.lockspace('a').acquire('b')
  predecessor.freeze()
  await using successor = await createNode(options)
  await using session = await successor.connect()
  await using second = await session.lockspace('a').acquire('b')
  expect({ first: first.held, second: second.held }).toEqual({ first: false, second: true })
})
